package main

import (
	"log/slog"
	"strings"
	"testing"
)

func TestWaitingForPeersIsNoWarning(t *testing.T) {
	const unreachable = "Error trying to connect to route (attempt %v): %v"
	for name, tt := range map[string]struct {
		write func(logger)
		want  string
	}{
		"first attempt":  {func(l logger) { l.Errorf(unreachable, 1, "refused") }, "level=INFO"},
		"later attempt":  {func(l logger) { l.Errorf(unreachable, 10, "refused") }, "level=ERROR"},
		"no route yet":   {func(l logger) { l.Warnf("Waiting for routing to be established...") }, "level=INFO"},
		"last snapshot":  {func(l logger) { l.Warnf("Metalayer blocking snapshot starting") }, "level=INFO"},
		"other warnings": {func(l logger) { l.Warnf("Filestore lost %d messages", 2) }, "level=WARN"},
	} {
		var out strings.Builder
		tt.write(logger{log: slog.New(slog.NewTextHandler(&out, nil))})
		if !strings.Contains(out.String(), tt.want) {
			t.Errorf("%s: got %q, want %s", name, out.String(), tt.want)
		}
	}
}

func TestRoutineRestartIsNoWarning(t *testing.T) {
	for line, want := range map[string]string{
		"JetStream is not current with the meta leader":                                             "level=INFO",
		"JetStream stream '$G > orders' is not current: monitor goroutine not running":              "level=INFO",
		"Filestore [orders] Stream state outdated, last block has additional entries, will rebuild": "level=INFO",
		"Filestore [orders] Recovering stream state from index errored: prior state file":           "level=INFO",
		"Filestore [orders] Recovering stream state from index errored: corrupt state file":         "level=WARN",
	} {
		var out strings.Builder
		logger{log: slog.New(slog.NewTextHandler(&out, nil))}.Warnf("%s", line)
		if !strings.Contains(out.String(), want) {
			t.Errorf("got %q, want %s", out.String(), want)
		}
	}
}

func TestSnapshotAfterShutdownIsNoWarning(t *testing.T) {
	for cause, want := range map[string]string{"store is closed": "level=INFO", "no space left on device": "level=WARN"} {
		var out strings.Builder
		l := logger{log: slog.New(slog.NewTextHandler(&out, nil))}
		l.Warnf("Failed to install snapshot for '$G > orders > fairlead' [C-R3F]: %s", cause)
		if !strings.Contains(out.String(), want) {
			t.Errorf("got %q, want %s", out.String(), want)
		}
	}
}
