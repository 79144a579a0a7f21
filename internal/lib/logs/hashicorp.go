package logs

import (
	"context"
	"fmt"
	"io"
	"log/slog"

	"github.com/hashicorp/go-hclog"
)

// ForHashicorp returns an hclog logger that writes to the node's log. levelOf chooses each
// message's level, because an error for the library is not always an error for operators.
func ForHashicorp(to *slog.Logger, name string, levelOf func(level hclog.Level, message string) slog.Level) hclog.Logger {
	l := hclog.NewInterceptLogger(&hclog.LoggerOptions{Name: name, Level: hclog.Off, Output: io.Discard})
	l.RegisterSink(&sink{to, levelOf})
	return l
}

type sink struct {
	to      *slog.Logger
	levelOf func(hclog.Level, string) slog.Level
}

// Accept implements hclog.SinkAdapter.
func (s *sink) Accept(_ string, level hclog.Level, message string, args ...any) {
	at := s.levelOf(level, message)
	if !s.to.Enabled(context.Background(), at) {
		return
	}
	attrs := make([]any, 0, len(args))
	for i := 0; i+1 < len(args); i += 2 {
		attrs = append(attrs, fmt.Sprint(args[i]), fmt.Sprint(args[i+1]))
	}
	s.to.Log(context.Background(), at, message, attrs...)
}
