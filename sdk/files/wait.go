package files

import (
	"context"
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

// waitProperty names the property that decides [Location.Wait].
func (l Location) waitProperty() string {
	if l.Taking.StableForUnset {
		return "max_write_pause"
	}
	return "stable_for"
}

func (l Location) maxWritePause() time.Duration { return max(l.Taking.MaxWritePause.D(), shortWait) }

// stableFor returns how long a file must stay unchanged before it is picked up.
func (s *source) stableFor(l listed) time.Duration {
	wait := s.Taking.StableFor.D()
	// A done file with a fixed name is never deleted, so it says nothing about later uploads.
	declaredComplete := s.filter.done != nil && s.filter.done.own && !l.trailing
	switch {
	case l.guarded, declaredComplete:
	case l.trailing && (wait == 0 || s.Taking.StableForUnset), // stable_for: 0s relies on a done file that is written last
		s.Taking.StableForUnset && !s.env.HoldsClaims:
		wait = s.maxWritePause()
		if s.Taking.MaxWritePauseUnset {
			wait += l.delay
		}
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

func (s *source) writeDelay(info fs.FileInfo) time.Duration {
	if s.WriteDelay == nil {
		return 0
	}
	return s.WriteDelay(info)
}

// examineWait warns if the user has set a wait that the directory's write delay outlasts.
func (s *source) examineWait(ctx context.Context, x *sdk.Examination) {
	wait := s.Wait(s.env)
	isDefault := s.Taking.StableForUnset && s.Taking.MaxWritePauseUnset
	declaredComplete := wait == 0 || s.filter.done != nil && s.filter.done.own
	if s.WriteDelay == nil || isDefault || declaredComplete {
		return
	}
	info, err := s.server.Stat(ctx, s.Directory)
	if err != nil {
		return // the listing has reported it
	}
	if delay := s.WriteDelay(info); wait <= delay {
		x.Warn("%s is %v, but another client of this mount can hold back written data for %v, so an incomplete file can be delivered; "+
			"remove %[1]s, or set it to %[3]v plus the writer's longest pause", s.waitProperty(), wait, delay)
	}
}
