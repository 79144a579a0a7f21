package filetest

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// Site is a directory on a test server, with the adapter that accesses it.
type Site struct {
	Protocol string         // the prefix of the adapter's context keys
	Dir      string         // the directory's local path
	Props    map[string]any // the properties of an endpoint for the directory
	Source   Opener[sdk.PolledSource]
	Sink     Opener[sdk.Sink]
}

// Opener opens an endpoint, and closes it when the test ends.
type Opener[E io.Closer] func(t *testing.T, props map[string]any, env sdk.Env) E

// NewOpener wraps the function with which an adapter opens its sources or sinks.
func NewOpener[P any, E io.Closer](open func(context.Context, P, sdk.Env) (E, error)) Opener[E] {
	return func(t *testing.T, props map[string]any, env sdk.Env) E {
		t.Helper()
		data, err := json.Marshal(props)
		must(t, err)
		decoded, err := sdk.DecodeProperties[P](data)
		must(t, err)
		endpoint, err := open(t.Context(), decoded, env)
		must(t, err)
		t.Cleanup(func() { _ = endpoint.Close() }) // the test may have closed it
		return endpoint
	}
}

func envAt(epoch uint64) sdk.Env {
	return sdk.Env{Endpoint: "test", Epoch: epoch, Log: slog.New(slog.DiscardHandler)}
}

// owner opens a location as the owner for an epoch. It lists new files immediately.
func (s Site) owner(t *testing.T, epoch uint64, more map[string]any) sdk.PolledSource {
	t.Helper()
	props := with(s.Props, more)
	props["stable_for"] = "0s"
	return s.Source(t, props, envAt(epoch))
}

// list returns a location's items by name.
func (s Site) list(t *testing.T, source sdk.PolledSource) map[string]sdk.Item {
	t.Helper()
	items, err := source.List(callContext(t))
	must(t, err)
	byName := map[string]sdk.Item{}
	for _, item := range items {
		byName[item.Context[s.Protocol+".name"]] = item
	}
	return byName
}

func (s Site) wantEmpty(t *testing.T) {
	t.Helper()
	entries, err := os.ReadDir(s.Dir)
	must(t, err)
	for _, e := range entries {
		t.Errorf("%s is still on the server", e.Name())
	}
}

// Put writes a file under dir, in directories that the server's user can write to.
func Put(t testing.TB, dir, name, content string) {
	t.Helper()
	path := filepath.Join(dir, name)
	must(t, os.MkdirAll(filepath.Dir(path), 0o777))
	for at := filepath.Dir(path); at != dir; at = filepath.Dir(at) {
		must(t, os.Chmod(at, 0o777))
	}
	must(t, os.WriteFile(path, []byte(content), 0o666))
}

// WantContent checks that an item can be read, and has this content.
func WantContent(t testing.TB, source sdk.PolledSource, item sdk.Item, want string) {
	t.Helper()
	if got, err := read(t, source, item); err != nil || string(got) != want {
		t.Errorf("%s: read %q, %v; want %q", item.Key, got, err, want)
	}
}

func read(t testing.TB, source sdk.PolledSource, item sdk.Item) (data []byte, err error) {
	content, err := source.Open(callContext(t), item)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, content.Close()) }()
	for part, err := range content.Parts {
		if err != nil {
			return nil, err
		}
		if data, err = io.ReadAll(part.Reader); err != nil {
			return nil, err
		}
	}
	return data, nil
}

func callContext(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
