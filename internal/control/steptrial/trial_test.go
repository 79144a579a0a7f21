package steptrial

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestFailedCleanupIsOnlyAWarning(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	var log strings.Builder
	trial, err := Open(t.Context(), Config{Deployment: &config.Deployment{}, Port: "out", Log: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil {
		t.Fatal(err)
	}
	trial.dir += "/." // os.RemoveAll refuses such a path
	trial.Close()
	if !strings.Contains(log.String(), "level=WARN") {
		t.Errorf("got the log %q, want a warning", log.String())
	}
}
