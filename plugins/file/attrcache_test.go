//go:build linux

package main

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// The client of a share caches sizes and times. Data that another client appends during that
// time must not be deleted with the file.
func TestAppendHiddenByAttributeCacheIsNotDeleted(t *testing.T) {
	for _, after := range []map[string]any{nil, {"after_delivery": "move", "move_to": "done"}} {
		share := newShare(t, quirks{cached: time.Hour})
		write(t, share.server, "log.csv", "1\n2\n")
		s := newSource(t, share.mount, after)
		item := one(t, s)
		c, err := s.Open(t.Context(), item)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := consume(t, c, nil); err != nil || got != "1\n2\n" {
			t.Fatalf("read %q, %v", got, err)
		}
		share.appendTo(t, "log.csv", "3\n")
		if info, err := os.Lstat(filepath.Join(share.mount, "log.csv")); err != nil || info.Size() != 4 {
			t.Fatalf("the share's client keeps no sizes: %v, %v", info, err)
		}
		if err := s.Settle(t.Context(), item); !sdk.IsGone(err) {
			t.Errorf("settle with %v: %v, want a Gone error", after, err)
		}
		if got := read(t, filepath.Join(share.server, "log.csv")); got != "1\n2\n3\n" {
			t.Errorf("the file holds %q", got)
		}
		if _, err := s.Open(t.Context(), item); !sdk.IsGone(err) {
			t.Errorf("open: %v, want a Gone error", err)
		}
	}
}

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
