package handler

import (
	"log/slog"

	"github.com/hashicorp/go-hclog"

	"github.com/fairlead-io/fairlead/internal/lib/logs"
)

// pluginLogger writes go-plugin's log to the node's log at debug level, because this package
// already reports everything important.
func pluginLogger(log *slog.Logger) hclog.Logger {
	return logs.ForHashicorp(log.With("component", "go-plugin"), "go-plugin", func(hclog.Level, string) slog.Level { return slog.LevelDebug })
}
