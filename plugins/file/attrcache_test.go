//go:build linux

package main

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestReceiveWithUnstableInodeNumbers(t *testing.T) {
	share := newShare(t, quirks{renumbers: true})
	write(t, share.server, "a.csv", "1")
	s := newSource(t, share.mount, nil)
	item := one(t, s)
	path := filepath.Join(share.mount, "a.csv")
	first, err := os.Lstat(path)
	if err != nil {
		t.Fatal(err)
	}
	if second, err := os.Lstat(path); err != nil || os.SameFile(first, second) {
		t.Fatalf("the numbers stay the same, %v: this test tests nothing", err)
	}
	c, err := s.Open(t.Context(), item)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := consume(t, c, nil); got != "1" || err != nil {
		t.Errorf("read %q, %v", got, err)
	}
	if err := s.Settle(t.Context(), item); err != nil {
		t.Error(err)
	}
}

func TestPortWarnsAboutUnsupportedShareFeatures(t *testing.T) {
	share := newShare(t, quirks{windows: true})
	var said bytes.Buffer
	p, err := decode[sendProperties](t, map[string]any{"directory": share.mount, "name": "{{ftp.name}}", "mode": "0640"})
	if err != nil {
		t.Fatal(err)
	}
	k, err := openSink(t.Context(), p, sdk.Env{Endpoint: "out", Log: slog.New(slog.NewTextHandler(&said, nil))})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"a", "b"} {
		if err := k.Send(t.Context(), message(newID(t), name, "x")); err != nil {
			t.Error(err)
		}
	}
	for _, want := range []string{"does not support fsync", "ignores the configured mode"} {
		if n := strings.Count(said.String(), want); n != 1 {
			t.Errorf("%q was logged %d times, want once: %s", want, n, said.String())
		}
	}
	if err := k.Send(t.Context(), message(newID(t), "10:30.csv", "x")); !sdk.IsPermanent(err) || !strings.Contains(err.Error(), "Windows") {
		t.Errorf("invalid name: %v, want a Permanent error with the reason", err)
	}
	if got := names(t, share.server); len(got) != 2 {
		t.Errorf("there are %q", got)
	}
}
