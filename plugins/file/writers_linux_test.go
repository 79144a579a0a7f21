package main

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestOpenFileWaitsForItsWriter(t *testing.T) {
	for _, c := range []struct {
		claim bool
		pause string // JSON
		wait  time.Duration
	}{{false, "null", 30 * time.Second}, {true, "null", 30 * time.Second}, {false, `"20s"`, 20 * time.Second}} {
		claim := c.claim
		dir := t.TempDir()
		path := filepath.Join(dir, "a.csv")
		writer, err := os.Create(path)
		if err != nil {
			t.Fatal(err)
		}
		p, err := sdk.DecodeProperties[receiveProperties](fmt.Appendf(nil, `{"directory": %q, "max_write_pause": %s, "claim": %t}`, dir, c.pause, claim))
		if err != nil {
			t.Fatal(err)
		}
		src, err := openSource(t.Context(), p, sdk.Env{Endpoint: "in", Log: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		items, err := src.List(t.Context())
		if err != nil || len(items) != 1 || items[0].StableFor != c.wait {
			t.Fatalf("listed %v, %v; want one file that waits for %v", items, err, c.wait)
		}
		if _, err := src.Open(t.Context(), items[0]); !sdk.IsBusy(err) {
			t.Fatalf("claim %t: reading an open file returned %v, want a busy error", claim, err)
		}
		if _, err := os.Stat(path); err != nil {
			t.Errorf("the open file was claimed: %v", err)
		}
		if err := writer.Close(); err != nil {
			t.Fatal(err)
		}
		content, err := src.Open(t.Context(), items[0])
		if err != nil {
			t.Fatalf("claim %t: reading the closed file: %v", claim, err)
		}
		_ = content.Close()
	}
}

func TestWritersAreNotSeenOnOtherFileSystems(t *testing.T) {
	const path = "/proc/self/status"
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if new(writerDetector).covers(path, info) {
		t.Error("the detector claims to see writers on a file system that it does not know")
	}
}
