package logs

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
)

func TestRepeatedMessageIsLoggedOncePerPeriod(t *testing.T) {
	var r Repeats
	now := time.Unix(0, 0)
	for i, want := range []bool{true, false, false} {
		if _, due := r.Allow("x", 10*time.Second, now.Add(time.Duration(i)*time.Second)); due != want {
			t.Errorf("message %d: due %v, want %v", i, due, want)
		}
	}
	if _, due := r.Allow("y", 10*time.Second, now); !due {
		t.Error("another message was suppressed")
	}
	if suppressed, due := r.Allow("x", 10*time.Second, now.Add(10*time.Second)); !due || suppressed != 2 {
		t.Errorf("after the period: due %v, %d suppressed; want true and 2", due, suppressed)
	}
}

func TestLibraryLogLevelsAreMapped(t *testing.T) {
	var out bytes.Buffer
	l := ForHashicorp(slog.New(slog.NewTextHandler(&out, nil)), "raft", func(level hclog.Level, _ string) slog.Level {
		if level >= hclog.Error {
			return slog.LevelWarn
		}
		return slog.LevelDebug
	})
	l.Info("entering follower state")
	l.Named("snapshot").Error("failed to open", "error", errors.New("no room"), "size", 12)
	if got := out.String(); strings.Contains(got, "entering") || !strings.Contains(got, `level=WARN msg="failed to open" error="no room" size=12`) {
		t.Errorf("logged %q", got)
	}
}
