package ledger

import (
	"errors"
	"log/slog"
	"net"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/fairlead-io/fairlead/internal/lib/logs"
)

// peerErrorPrefixes match raft's errors about peers. Raft logs an unreachable peer several times
// per second, and package membership already reports it once.
var peerErrorPrefixes = []string{"failed to appendEntries", "failed to heartbeat", "failed to pipeline", "failed to make request", "peer has newer term", "failed to transfer leadership"}

// newHCLog returns a logger for raft that writes to the node's log. Most of raft's messages
// only help raft's developers, so only errors are logged above debug level.
func newHCLog(log *slog.Logger) hclog.Logger {
	return raftLogger{logs.ForHashicorp(log.With("part", "raft"), "raft", func(level hclog.Level, message string) slog.Level {
		if level >= hclog.Error && !slices.ContainsFunc(peerErrorPrefixes, func(start string) bool { return strings.HasPrefix(message, start) }) {
			return slog.LevelWarn
		}
		return slog.LevelDebug
	})}
}

type raftLogger struct{ hclog.Logger }

// Error demotes the errors of connections that this node has closed itself, as it does at shutdown.
func (l raftLogger) Error(message string, args ...any) {
	level := hclog.Error
	for _, arg := range args {
		if err, _ := arg.(error); errors.Is(err, net.ErrClosed) || errors.Is(err, raft.ErrTransportShutdown) {
			level = hclog.Debug
		}
	}
	l.Log(level, message, args...)
}
