package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/testkit/testlog"
	"github.com/fairlead-io/fairlead/sdk"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func decode[P sdk.Properties](t testing.TB, properties map[string]any) (P, error) {
	t.Helper()
	data, err := json.Marshal(properties)
	check(t, err)
	return sdk.DecodeProperties[P](data)
}

func newSink(t *testing.T, properties map[string]any) sdk.Sink {
	t.Helper()
	p, err := decode[sendProperties](t, properties)
	check(t, err)
	k, err := openSink(t.Context(), p, sdk.Env{Endpoint: "out", Log: testlog.New(t)})
	check(t, err)
	t.Cleanup(func() { k.Close() })
	return k
}

func newSource(t *testing.T, properties map[string]any) sdk.PolledSource {
	t.Helper()
	p, err := decode[receiveProperties](t, properties)
	check(t, err)
	src, err := openSource(t.Context(), p, sdk.Env{Endpoint: "in", Log: testlog.New(t)})
	check(t, err)
	t.Cleanup(func() { src.Close() })
	return src
}

// message returns a message from a file with the given name.
func message(t *testing.T, name, content string) *sdk.Message {
	t.Helper()
	id, err := uuid.NewV7()
	check(t, err)
	return &sdk.Message{
		ID: id.String(), Context: map[string]string{"smb.name": name, "smb.modified": "2020-02-29T01:02:03Z"},
		Parts: []sdk.MessagePart{sdk.InlinePart("body", "", []byte(content))},
	}
}

func send(t *testing.T, properties map[string]any, contents ...string) {
	t.Helper()
	k := newSink(t, properties)
	for _, content := range contents {
		m := message(t, "a", content)
		check(t, k.Send(t.Context(), m))
		if address, _ := m.Answer(); address != fmt.Sprint("smb://", properties["address"], "/", properties["share"]) {
			t.Errorf("reported the address %q", address)
		}
	}
}

func readItem(t *testing.T, src sdk.PolledSource, item sdk.Item) string {
	t.Helper()
	content, err := src.Open(t.Context(), item)
	check(t, err)
	var all []byte
	for part, err := range content.Parts {
		check(t, err)
		all, err = io.ReadAll(part.Reader)
		check(t, err)
	}
	check(t, content.Close())
	return string(all)
}

// drain reads and settles every listed file, and returns the contents by path.
func drain(t *testing.T, src sdk.PolledSource) map[string]string {
	t.Helper()
	items, err := src.List(t.Context())
	check(t, err)
	all := map[string]string{}
	for _, item := range items {
		all[item.Context["smb.path"]] = readItem(t, src, item)
		check(t, src.Settle(t.Context(), item))
	}
	return all
}

// client returns a separate connection to the server's share.
func (s samba) client(t *testing.T) *share {
	t.Helper()
	p, err := decode[receiveProperties](t, s.with(nil))
	check(t, err)
	e, err := newEndpoint(t.Context(), p.connection, testlog.New(t))
	check(t, err)
	m := newMounts(e)
	t.Cleanup(func() { m.Close() })
	mounted, err := m.mount(t.Context(), e.pathOf(""))
	check(t, err)
	return mounted
}

func (s samba) wantFile(t *testing.T, name, want string) {
	t.Helper()
	if got, err := os.ReadFile(s.path(name)); err != nil || string(got) != want {
		t.Errorf("%s has %q, %v; want %q", name, got, err, want)
	}
}

// wantPaused checks that err pauses the endpoint and contains the remedy.
func wantPaused(t *testing.T, err error, remedy string) {
	t.Helper()
	if !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), remedy) {
		t.Errorf("got %v (disconnected: %v), want a pause with %q", err, sdk.IsDisconnected(err), remedy)
	}
}

func wantProblem(t *testing.T, err error, property, text string) {
	t.Helper()
	var problem *sdk.PropertyError
	if !errors.As(err, &problem) || problem.Property != property || !strings.Contains(problem.Problem, text) {
		t.Errorf("got %v, want a problem with %s that contains %q", err, property, text)
	}
}
