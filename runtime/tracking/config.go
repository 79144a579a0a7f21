package tracking

import (
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/fairlead-io/fairlead/runtime/datadir"
)

// Defaults and limits of a [Config].
const (
	DefaultMaxBytes = 256 << 20
	DefaultMaxAge   = 7 * 24 * time.Hour
	// LeastMaxBytes is the minimum value of [Config.MaxBytes].
	LeastMaxBytes = 1 << 20
)

// Config configures a history.
type Config struct {
	// Dir is the history's directory, created if necessary. Only one store may use it.
	Dir string
	// MaxBytes limits the combined disk usage of steps and content. It must be at least
	// [LeastMaxBytes]. Content uses at most half of it. A copy counts once it is complete; unfinished
	// ones use at most MaxBytes more. A deleted file keeps its space until the last query that reads
	// it has finished. Default [DefaultMaxBytes].
	MaxBytes int64
	// MaxAge is the retention period for steps and content. Queries never return older entries,
	// although they may stay on disk for up to a sixteenth longer. Default [DefaultMaxAge].
	MaxAge time.Duration
	// ContentMaxAge, if set, is a shorter retention period for content.
	ContentMaxAge time.Duration
	// Erased returns the IDs of the messages that are stored without properties and error texts; see
	// [Store.Erase]. It must not block, or change a set that it has returned. Default: none.
	Erased func() map[string]bool
	// Disk, if set, stops the history from growing before MaxBytes when disk space is short.
	Disk *datadir.Budget
	// Log receives the store's warnings. Default: none are logged.
	Log *slog.Logger
	// Now returns the current time. It must be safe for concurrent use. Default [time.Now].
	Now func() time.Time
}

// withDefaults returns the config with defaults for unset fields, or an error if a field is
// invalid.
func (c Config) withDefaults() (Config, error) {
	if c.Dir == "" {
		return c, errors.New("history directory is not set")
	}
	if c.MaxBytes == 0 {
		c.MaxBytes = DefaultMaxBytes
	}
	if c.MaxBytes < LeastMaxBytes {
		return c, fmt.Errorf("history size of %d bytes is too small; the minimum is %d", c.MaxBytes, LeastMaxBytes)
	}
	if c.MaxAge == 0 {
		c.MaxAge = DefaultMaxAge
	}
	if c.MaxAge < 0 {
		return c, fmt.Errorf("history retention must be positive, not %v", c.MaxAge)
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Erased == nil {
		c.Erased = func() map[string]bool { return nil }
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	return c, nil
}
