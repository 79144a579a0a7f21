package main

import (
	"log/slog"
	"testing"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/integration/servers"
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
