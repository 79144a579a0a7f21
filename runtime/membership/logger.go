package membership

import (
	"context"
	"log"
	"log/slog"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/logs"
)

// newLogger returns a logger that forwards memberlist's level-prefixed lines to the node's log.
func newLogger(to *slog.Logger) *log.Logger {
	return log.New(&logWriter{log: to, now: time.Now}, "", 0)
}

// repeatEvery is the minimum interval between two identical log messages.
const repeatEvery = 30 * time.Second

type logWriter struct {
	log     *slog.Logger
	now     func() time.Time
	repeats logs.Repeats
}

// expectedErrors are substrings of memberlist errors that are normal when nodes join and leave.
var expectedErrors = []string{"Failed to send", "Push/Pull with", "fallback TCP ping"}

// Write implements io.Writer for one line. Errors are logged as warnings and rate-limited,
// because a node with the wrong key causes several per second.
func (l *logWriter) Write(p []byte) (int, error) {
	line := strings.TrimSpace(string(p))
	level := slog.LevelDebug
	for _, prefix := range []string{"[ERR] ", "[WARN] ", "[INFO] ", "[DEBUG] "} {
		if rest, ok := strings.CutPrefix(line, prefix); ok {
			line = rest
			if prefix == "[ERR] " {
				level = slog.LevelWarn
			}
			break
		}
	}
	line = strings.TrimPrefix(line, "memberlist: ")
	for _, text := range expectedErrors {
		if strings.Contains(line, text) {
			level = slog.LevelDebug
		}
	}
	args := []any{"part", "gossip"}
	if level > slog.LevelDebug {
		what, _, _ := strings.Cut(line, " from=") // the sender's port differs each time
		before, due := l.repeats.Allow(what, repeatEvery, l.now())
		if !due {
			return len(p), nil
		}
		args = append(args, "alike_before", before)
	}
	l.log.Log(context.Background(), level, line, args...)
	return len(p), nil
}
