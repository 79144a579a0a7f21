package main

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/defaults"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestOpenFileWaitsForItsWriter(t *testing.T) {
	for _, c := range []struct {
		claim       bool
		pause, wait time.Duration
	}{{false, defaultWritePause, 2 * time.Second}, {true, defaultWritePause, 2 * time.Second}, {false, 20 * time.Second, 20 * time.Second}} {
		claim := c.claim
		dir := t.TempDir()
		path := filepath.Join(dir, "a.csv")
		writer, err := os.Create(path)
		if err != nil {
			t.Fatal(err)
		}
		p, err := sdk.DecodeProperties[receiveProperties](fmt.Appendf(nil, `{"directory": %q, "max_write_pause": "%v", "claim": %t, "closed_skips_pause": "at_30s"}`, dir, c.pause, claim))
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

func TestWritePauseInEachVersionOfTheDefaults(t *testing.T) {
	schema, err := sdk.Schema[receiveProperties]()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "a.csv"), []byte("a"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		version, written string
		closed, pause    time.Duration // in seconds
	}{
		{"0.5", "", 2, 0}, {"0.5", "45s", 2, 45},
		{"0.6", "", 2, 30}, {"0.6", "45s", 2, 45},
		{"0.7", "", 2, 30}, {"0.7", "30s", 2, 30}, {"0.7", "45s", 45, 45},
		{"0.8", "", 2, 30}, {"0.8", "30s", 30, 30}, {"0.8", "45s", 45, 45}, {"0.8", "0s", 2, 0},
	} {
		given := map[string]any{"directory": dir}
		if c.written != "" {
			given["max_write_pause"] = c.written
		}
		data, _ := json.Marshal(defaults.Of(schema).Apply(c.version, given))
		p, err := sdk.DecodeProperties[receiveProperties](data)
		if err != nil {
			t.Fatal(err)
		}
		if pause, _ := p.writePause(); pause != c.pause*time.Second {
			t.Errorf("%s with %q: the pause is %v, want %ds", c.version, c.written, pause, c.pause)
		}
		src, err := openSource(t.Context(), p, sdk.Env{Endpoint: "in", Log: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		items, err := src.List(t.Context())
		if err != nil || len(items) != 1 {
			t.Fatalf("listed %v, %v", items, err)
		}
		if got := items[0].StableFor; got != c.closed*time.Second {
			t.Errorf("%s with %q: a closed file waits for %v, want %ds", c.version, c.written, got, c.closed)
		}
	}
	if row := defaults.StoredOf(schema, "0.7")["closed_skips_pause"]; row != nil {
		t.Error("the defaults of 0.7 store a property that release 0.7.0 rejects")
	}
}
