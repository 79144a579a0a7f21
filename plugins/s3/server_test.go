package main

import (
	"encoding/json"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/guide"
	"github.com/fairlead-io/fairlead/internal/testkit/userserver"
	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	"github.com/fairlead-io/fairlead/plugins/internal/objects/objecttest"
	"github.com/fairlead-io/fairlead/sdk"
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

func TestSeaweedFS(t *testing.T) {
	if adaptertest.InSecondProcess() {
		t.Run("conformance", objecttest.Suite{Adapter: adapter(), Service: service}.Conformance)
		return
	}
	server := servers.StartSeaweedFS(t)
	login := func(address string) properties {
		return properties{"url": "http://" + address, "bucket": servers.Bucket, "access_key_id": server.Info["user"], "secret_access_key": server.Info["password"]}
	}
	suite := objecttest.Suite{Adapter: adapter(), Service: service, Address: server.Address(0), Login: login, Store: open(t, login(server.Address(0)))}
	t.Run("conformance", suite.Conformance)
	t.Run("behavior", suite.Behavior)
	t.Run("a missing bucket is not created", func(t *testing.T) {
		p, err := objecttest.Decode[sendProperties](objecttest.With(login(suite.Address), properties{"bucket": "mistyped", "name": "a"}))
		objecttest.Check(t, err)
		k, err := openSink(t.Context(), p, sdk.Env{MaxInFlight: 1, Log: slog.New(slog.DiscardHandler)})
		objecttest.Check(t, err)
		defer k.Close()
		m := &sdk.Message{ID: uuid.Must(uuid.NewV7()).String(), Parts: []sdk.MessagePart{sdk.InlinePart("", "", []byte("x"))}}
		objecttest.Equal(t, sdk.IsDisconnected(k.(sdk.BatchStager).Mark(t.Context(), m.ID)), true)
		objecttest.Equal(t, sdk.IsDisconnected(k.Send(t.Context(), m)), true)
	})
}

func TestUserServer(t *testing.T) {
	p := userserver.Properties(t)
	objecttest.Suite{Adapter: adapter(), Service: service, Store: open(t, p)}.OnUserServer(t, p)
}

func TestMinIO(t *testing.T) {
	suite := objecttest.Suite{Adapter: adapter(), Service: service, Root: "orders/"}
	if adaptertest.InSecondProcess() {
		t.Run("conformance", suite.Conformance)
		return
	}
	server := servers.StartMinIO(t)
	suite.Address = server.Address(0)
	suite.Login = func(address string) properties { return server.Properties(address, suite.Root) }
	suite.Store = open(t, suite.Login(suite.Address))
	suite.Account = func(t testing.TB, task string) properties {
		user := uuid.NewString()
		server.Control(t, "add-minio-user", user, server.Info["password"], policyFor(t, task))
		return properties{"access_key_id": user}
	}
	t.Run("conformance", suite.Conformance)
	t.Run("permissions", suite.Permissions)
	t.Run("an account that may only list fails validation", func(t *testing.T) {
		const policy = `{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::*"}]}`
		server.Control(t, "add-minio-user", "lister", server.Info["password"], policy)
		p := objecttest.With(suite.Login(suite.Address), properties{"access_key_id": "lister", "directory": "listed"})
		objecttest.Equal(t, failsValidation(t, true, p), false) // nothing to read yet
		objecttest.Check(t, suite.Store.Put(t.Context(), objects.Write{Key: "listed/a"}, []byte("x")))
		objecttest.Equal(t, failsValidation(t, true, p), true)
		objecttest.Equal(t, failsValidation(t, false, p), true)
	})
}

// policyFor returns the guide's policy, with only the statements that it lists for a task.
func policyFor(t testing.TB, task string) string {
	var policy struct {
		Version   string
		Statement []map[string]any
	}
	objecttest.Check(t, json.Unmarshal([]byte(guide.Block(t, "s3", `"Statement"`)), &policy))
	needed := guide.Row(t, "s3", task)
	policy.Statement = slices.DeleteFunc(policy.Statement, func(s map[string]any) bool { return !slices.Contains(needed, s["Sid"].(string)) })
	text, err := json.Marshal(policy)
	objecttest.Check(t, err)
	return strings.ReplaceAll(string(text), "acme-edi", servers.Bucket)
}
