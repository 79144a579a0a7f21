// Package telemetry provides a node's logger and metrics.
//
// The log has one line per record, as text or JSON, and every record includes the node's name.
// Callers must not log secrets. Secret types print as ***.
//
// Metric names and meanings are stable. All samples of a scrape come from one [Snapshot], which
// the node provides.
package telemetry

import (
	"fmt"
	"io"
	"log/slog"
	"strings"
)

// Formats are the values of log.format.
var Formats = []string{"text", "json"}

// LogOptions configure a node's logger. The zero value logs text at level info.
type LogOptions struct {
	// Level is debug, info, warn or error; default info.
	Level string
	// Format is text (key=value) or json; default text.
	Format string
	// Node is added to every record if not empty.
	Node string
}

// NewLogger returns a logger that writes to w, and its level, which can be changed at any time.
// Concurrent records are not interleaved.
func NewLogger(w io.Writer, o LogOptions) (*slog.Logger, *slog.LevelVar, error) {
	level := new(slog.LevelVar)
	if err := SetLevel(level, o.Level); err != nil {
		return nil, nil, err
	}
	var h slog.Handler
	switch o.Format {
	case "", "text":
		h = slog.NewTextHandler(w, &slog.HandlerOptions{Level: level})
	case "json":
		h = slog.NewJSONHandler(w, &slog.HandlerOptions{Level: level})
	default:
		return nil, nil, fmt.Errorf("unknown log format %q: use %s", o.Format, strings.Join(Formats, " or "))
	}
	log := slog.New(h)
	if o.Node != "" {
		log = log.With("node", o.Node)
	}
	return log, level, nil
}

// SetLevel sets level to debug, info, warn or error. An empty name means info.
func SetLevel(level *slog.LevelVar, name string) error {
	if name == "" {
		name = "info"
	}
	switch name {
	case "debug", "info", "warn", "error":
		return level.UnmarshalText([]byte(name))
	default:
		return fmt.Errorf("unknown log level %q: use debug, info, warn or error", name)
	}
}
