package main

import (
	"net/http"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/sas"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/guide"
	"github.com/fairlead-io/fairlead/internal/testkit/userserver"
	"github.com/fairlead-io/fairlead/plugins/internal/objects/objecttest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

type properties = objecttest.Properties

func open(t *testing.T, all properties) *store {
	t.Helper()
	p, err := objecttest.Decode[sendProperties](all)
	objecttest.Check(t, err)
	s, err := p.connect(t.Context(), p.storage)
	objecttest.Check(t, err)
	t.Cleanup(func() { s.Close() })
	return s
}

func TestAzurite(t *testing.T) {
	if adaptertest.InSecondProcess() {
		t.Run("conformance", objecttest.Suite{Adapter: adapter(), Service: service}.Conformance)
		return
	}
	server := servers.StartAzurite(t, "IN_MEMORY=1")
	login := func(address string) properties {
		return properties{"url": "http://" + address + "/" + server.Info["user"], "container": servers.Bucket, "account_key": server.Info["key"]}
	}
	suite := objecttest.Suite{Adapter: adapter(), Service: service, Address: server.Address(0), Login: login, Store: open(t, login(server.Address(0)))}
	suite.Account = func(t testing.TB, task string) properties {
		key, err := container.NewSharedKeyCredential(server.Info["user"], server.Info["key"])
		objecttest.Check(t, err)
		values := sas.BlobSignatureValues{ContainerName: servers.Bucket, Permissions: guide.Row(t, "azureblob", task)[0], ExpiryTime: time.Now().UTC().Add(time.Hour)}
		token, err := values.SignWithSharedKey(key)
		objecttest.Check(t, err)
		return properties{"account_key": "", "sas_token": token.Encode()}
	}
	t.Run("the server keeps idle connections", func(t *testing.T) {
		client := http.Client{Timeout: time.Minute}
		defer client.CloseIdleConnections()
		resp, err := client.Get("http://" + server.Address(0))
		objecttest.Check(t, err)
		defer resp.Body.Close()
		if got := resp.Header.Get("Keep-Alive"); got != "timeout=120" {
			t.Errorf("Keep-Alive is %q, want the timeout that start-azurite sets", got)
		}
	})
	t.Run("conformance", suite.Conformance)
	t.Run("permissions", suite.Permissions)
	t.Run("behavior", suite.Behavior)
}

func TestUserServer(t *testing.T) {
	p := userserver.Properties(t)
	objecttest.Suite{Adapter: adapter(), Service: service, Store: open(t, p)}.OnUserServer(t, p)
}
