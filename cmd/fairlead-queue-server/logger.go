package main

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/nats-io/nats-server/v2/server"
)

// routineLines identify the lines that NATS logs while a server starts or stops, or while a new queue or
// reader elects its leader. The status reports a wait that lasts.
var routineLines = []string{
	"Error trying to connect to route (attempt 1)",
	"Waiting for routing to be established",
	"JetStream has not established contact with a meta leader",
	"Did not receive all stream info results",
	"Did not receive all consumer info results",
	"Metalayer blocking snapshot", // a failed snapshot has its own warning
	"JetStream is not current with the meta leader",
	"is not current: monitor goroutine not running",
	"last block has additional entries, will rebuild", // the index is written only now and then
	"from index errored: prior state file",
}

// logger writes the server's log. Notices become debug messages.
type logger struct {
	log        *slog.Logger
	writeError *atomic.Pointer[string]
	fatal      *atomic.Bool
}

var _ server.Logger = logger{}

func (l logger) Noticef(format string, v ...any) { l.log.Debug(fmt.Sprintf(format, v...)) }
func (l logger) Debugf(string, ...any)           {}
func (l logger) Tracef(string, ...any)           {}

func (l logger) Fatalf(format string, v ...any) {
	l.log.Error(fmt.Sprintf(format, v...))
	l.fatal.Store(true)
}

// Errorf records write errors. The server's health check omits those of queues with one replica.
func (l logger) Errorf(format string, v ...any) {
	text := fmt.Sprintf(format, v...)
	l.write(slog.LevelError, text)
	if strings.Contains(strings.ToLower(format), "critical write error") {
		l.writeError.CompareAndSwap(nil, &text)
	}
}

func (l logger) Warnf(format string, v ...any) {
	// The passwords are random, valid for this process only, and not in a configuration file.
	if !strings.HasPrefix(format, "Plaintext passwords") {
		l.write(slog.LevelWarn, fmt.Sprintf(format, v...))
	}
}

func (l logger) write(level slog.Level, text string) {
	// A last snapshot races with the shutdown. The Raft log still has its entries.
	lateSnapshot := strings.HasPrefix(text, "Failed to install snapshot") && strings.HasSuffix(text, server.ErrStoreClosed.Error())
	if lateSnapshot || slices.ContainsFunc(routineLines, func(line string) bool { return strings.Contains(text, line) }) {
		level = slog.LevelInfo
	}
	l.log.Log(context.Background(), level, text)
}
