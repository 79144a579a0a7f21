package ports

import (
	"errors"
	"testing"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestConnectionCheckEndsOnlyAnOutageThatItCanDetect(t *testing.T) {
	refused := Unreachable("connection refused")
	full := &AdapterError{Kind: adapterpb.Error_DISCONNECTED, Text: "disk full"}
	for name, c := range map[string]struct {
		cause   error
		started bool
		checks  []error
		up      bool
	}{
		"the server is back":          {refused, false, []error{nil}, true},
		"the server is still down":    {refused, true, []error{refused}, false},
		"the check never failed":      {full, false, []error{nil}, false},
		"the check failed and passed": {full, false, []error{full, nil}, true},
		"an operator fixed it":        {full, true, []error{nil}, true},
		"no check":                    {refused, false, []error{errors.ErrUnsupported}, false},
		"no check, but an operator":   {refused, true, []error{errors.ErrUnsupported}, true},
	} {
		p := NewSet(map[string]Policy{"out": {}}).Get("out")
		now := time.Now()
		p.Breaker.Report(&Attempts{}, c.cause, now)
		if c.started {
			p.Breaker.RetryNow(now)
		}
		for _, result := range c.checks {
			now = now.Add(maxOutageDelay)
			if !p.NeedsCheck(now) {
				t.Fatalf("%s: no check is due", name)
			}
			p.Breaker.endCheck(p.Breaker.beginCheck(), result, now)
		}
		if p.IsOpen(now) != c.up || p.NeedsCheck(now) {
			t.Errorf("%s: got %+v, want up %v and no check due", name, p.Breaker.outage, c.up)
		}
	}
}

func TestInheritedOutageLastsUntilThePortIsSeenToWork(t *testing.T) {
	now := time.Now()
	check := func(b *Breaker, result error) { b.endCheck(b.beginCheck(), result, now) }
	for name, c := range map[string]struct {
		event func(*Breaker)
		ends  bool
	}{
		"a failed check": {func(b *Breaker) { check(b, Unreachable("refused")) }, false},
		"no check":       {func(b *Breaker) { check(b, errors.ErrUnsupported) }, false},
		"a passed check": {func(b *Breaker) { check(b, nil) }, true},
		"a message":      {func(b *Breaker) { b.Report(&Attempts{}, nil, now) }, true},
		"new settings":   {(*Breaker).reset, true},
		"an operator":    {func(b *Breaker) { b.RetryNow(now); check(b, errors.ErrUnsupported) }, true},
	} {
		p := NewSet(map[string]Policy{"out": {}}).Get("out")
		p.Breaker.InheritOutage()
		if !p.NeedsCheck(now) || !p.IsOpen(now) {
			t.Fatal("want a check to be due, and messages not to wait")
		}
		c.event(p.Breaker)
		if ended := !p.State("out").Untested; ended != c.ends {
			t.Errorf("%s: ended is %t, want %t", name, ended, c.ends)
		}
	}
}
