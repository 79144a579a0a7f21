package main

import (
	"net/http"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/integration/servers"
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
	t.Run("behavior", suite.Behavior)
}
