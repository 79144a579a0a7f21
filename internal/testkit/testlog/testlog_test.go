package testlog

import (
	"log/slog"
	"testing"
)

func TestLineAfterTestEndIsDiscarded(t *testing.T) {
	var log *slog.Logger
	t.Run("server", func(t *testing.T) { log = New(t) })
	log.Info("the last request has ended") // panics if the line reaches the ended test
}
