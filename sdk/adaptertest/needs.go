package adaptertest

import (
	"sync/atomic"
	"testing"
)

// notApplicable starts the skip message of a check that does not apply to the adapter. Any other
// skip is a gap in the fixture.
const notApplicable = "not applicable: "

// notTested starts the skip message of a check that could not be made, or a log line about a part
// that could not. implements starts the log line that lists an endpoint's interfaces.
const (
	notTested  = "not tested: "
	implements = "implements: "
)

// Gaps that several checks have.
const (
	noLeft = "leftovers, because the fixture has no Left"
	noTake = "messages that a consumer has removed, because the fixture has no Take"
)

// gapIf reports that a part of a check was not made.
func gapIf(t testing.TB, missing bool, what string) {
	t.Helper()
	if missing {
		t.Log(notTested + what)
	}
}

// A need is a precondition of a check. It returns the reason to skip the check, or "".
type need[F any] func(fixture F) string

// needs returns a need that holds if ok does.
func needs[F any](reason string, ok func(F) bool) need[F] {
	return func(f F) string {
		if ok(f) {
			return ""
		}
		return reason
	}
}

// declared returns a need that depends only on the case. List it before the needs of the fixture.
func declared[F any](reason string, ok bool) need[F] {
	return needs(notApplicable+reason, func(F) bool { return ok })
}

// excusedIf reports an unmet need as not applicable if the case declares that no fixture can meet it.
func (n need[F]) excusedIf(excused bool, reason string) need[F] {
	if !excused {
		return n
	}
	return needs(notApplicable+reason, func(f F) bool { return n(f) == "" })
}

// The reasons for excusedIf.
const (
	noNetwork      = "the adapter uses no network"
	immutableItems = "items cannot change"
	uniqueNames    = "messages cannot share a name"
)

// fixtures creates the fixtures of one case. Creating one may start a server, so a check's needs
// are first tested against the previous fixture, in sample.
type fixtures[F any] struct {
	create func(testing.TB) F
	sample atomic.Pointer[F]
}

// get returns a new fixture, or skips the check.
func (fs *fixtures[F]) get(t testing.TB, all []need[F]) F {
	t.Helper()
	skipUnless := func(f F) {
		for _, n := range all {
			if reason := n(f); reason != "" {
				t.Skip(reason)
			}
		}
	}
	if f := fs.sample.Load(); f != nil {
		skipUnless(*f)
	}
	f := fs.create(t)
	fs.sample.Store(&f)
	skipUnless(f)
	return f
}

// The needs of source and sink checks.
var (
	sourceProxy   = needs("not tested: the fixture has no Proxy", func(f SourceFixture) bool { return f.Proxy != nil })
	sourceOutage  = needs("not tested: the fixture has no Down and Up", func(f SourceFixture) bool { return f.Down != nil && f.Up != nil })
	sourceReplace = needs("not tested: the fixture has no Replace", func(f SourceFixture) bool { return f.Replace != nil })
	sourceRewrite = needs("not tested: the fixture has no Replace", func(f SourceFixture) bool { return f.Replace != nil || f.Rewrite != nil })

	sinkProxy    = needs("not tested: the fixture has no Proxy", func(f SinkFixture) bool { return f.Proxy != nil })
	sinkOutage   = needs("not tested: the fixture has no Down and Up", func(f SinkFixture) bool { return f.Down != nil && f.Up != nil })
	sinkSameName = needs("not tested: the fixture has no SameName", func(f SinkFixture) bool { return f.SameName != nil })
	sinkFaults   = needs("not tested: the fixture has no Proxy, and no Down and Up", func(f SinkFixture) bool { return sinkProxy(f) == "" || sinkOutage(f) == "" })
)
