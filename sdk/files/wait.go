package files

import (
	"io/fs"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// shortWait is the minimum of max_write_pause, and longWait is its default.
	shortWait = 2 * time.Second
	longWait  = 30 * time.Second
	// minuteHold is the minimum wait for a file whose time is accurate only to the minute. It
	// ensures that a later file with the same name and size gets a different key.
	minuteHold = 61 * time.Second
)

// Wait returns how long a file must stay unchanged if nothing else shows that it is complete.
func (l Location) Wait(env sdk.Env) time.Duration {
	if !l.Taking.StableForUnset || env.HoldsClaims {
		return l.Taking.StableFor.D()
	}
	return l.maxWritePause()
}

func (l Location) maxWritePause() time.Duration { return max(l.Taking.MaxWritePause.D(), shortWait) }

// stableFor returns how long a file must stay unchanged before it is picked up.
func (s *source) stableFor(l listed) time.Duration {
	wait := s.Taking.StableFor.D()
	// A done file with a fixed name is never deleted, so it says nothing about later uploads.
	declaredComplete := s.filter.done != nil && s.filter.done.own && !l.trailing
	switch {
	case l.guarded, declaredComplete:
	case l.trailing && (wait == 0 || s.Taking.StableForUnset): // stable_for: 0s relies on a done file that is written last
		wait = s.maxWritePause()
	default:
		wait = s.Wait(s.env)
	}
	return s.allowForTimestamps(l, wait)
}

// allowForTimestamps extends a wait until the file's next version would get another key.
func (s *source) allowForTimestamps(l listed, wait time.Duration) time.Duration {
	if l.coarse && wait > 0 {
		wait = max(wait, minuteHold)
	}
	if l.tag != "" && time.Since(l.modified) < 2*s.TimePrecision {
		wait = max(wait, s.TimePrecision) // the next upload may have the same content and tag
	}
	return wait
}

func (s *source) isGuarded(at string, info fs.FileInfo) bool {
	return s.Guarded != nil && s.Guarded(s.join(at), info)
}
