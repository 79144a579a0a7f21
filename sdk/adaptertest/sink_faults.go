package adaptertest

import (
	"bytes"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// The checks in this file call a sink while its destination is down, and over connections that
// break in the middle of the call.

// retryDelay is the delay between attempts while an adapter reconnects.
const retryDelay = 20 * time.Millisecond

// sinkTrials prepares the trials of one check, and tracks the messages that must arrive.
type sinkTrials struct {
	*sinkCheck
	h    *Handler
	want []Message
}

// survivesCuts cuts new and pooled connections during sends, in both requests and replies.
func (c *sinkCheck) survivesCuts() {
	s := &sinkTrials{sinkCheck: c, h: c.start()}
	for _, cut := range []struct{ to, from int64 }{{1, -1}, {1000, -1}, {60_000, -1}, {99_000, -1}, {-1, 0}, {-1, 20}, {-1, 100}, {-1, 500}} {
		t := s.sending()
		c.f.Proxy.CutBeyond(cut.to, cut.from)
		t.call()
		c.f.Proxy.CutAfter(-1)
		t.verify("over a new connection that broke")
	}
	c.f.Proxy.cutEverywhere(insideTurns, func() trial {
		s.deliver() // leaves a working connection in the adapter's pool
		return s.sending()
	})
	c.arrived(s.want...)
	c.f.Proxy.skipUnlessCut(c.t)
}

func (c *sinkCheck) probesDuringFaults() {
	s := &sinkTrials{sinkCheck: c, h: c.start()}
	s.underFaults(s.probingSent, s.probingUnsent)
}

func (c *sinkCheck) stagesDuringFaults(h *Handler) {
	s := &sinkTrials{sinkCheck: c, h: h}
	s.underFaults(s.staging, s.publishing(false), s.publishing(true), s.abortingStaged, s.abortingPublished, s.releasing)
}

// underFaults runs each trial at every cut, and then all of them during one outage.
func (s *sinkTrials) underFaults(all ...func() trial) {
	if s.f.Proxy != nil {
		for _, prepare := range all {
			s.f.Proxy.cutEverywhere(betweenTurns, prepare)
		}
	}
	hasOutage := s.f.Down != nil && s.f.Up != nil
	if hasOutage {
		var trials []trial
		for _, prepare := range all {
			trials = append(trials, prepare())
		}
		s.f.Down(s.t)
		for _, t := range trials {
			t.call()
		}
		s.f.Up(s.t)
		s.h = s.failOver(s.h) // a new process has no backoff to wait out
		for _, t := range trials {
			t.verify("while the destination was down")
		}
	}
	s.arrived(s.want...)
	if !hasOutage {
		s.f.Proxy.skipUnlessCut(s.t)
	}
	wasCut := s.f.Proxy != nil && s.f.Proxy.wasCut.Load()
	gapIf(s.t, !wasCut && !s.Local, "broken connections, because no call went through a Proxy")
	gapIf(s.t, !hasOutage, "outages, because the fixture has no Down and Up")
}

// expect creates a message that must have arrived exactly once by the end of the check.
func (s *sinkTrials) expect(size int) Message {
	m := s.newMessage(size)
	s.want = append(s.want, m)
	return m
}

// deliver sends a small message without any fault.
func (s *sinkTrials) deliver() Message {
	m := s.expect(100)
	if err := s.h.Send(port, m); err != nil { // the pool may still hold a broken connection
		s.sendAgain(s.h, m, "after an error", sdk.IsDisconnected(err))
	}
	return m
}

func (s *sinkTrials) sending() trial {
	m := s.expect(100_000)
	var err error
	return trial{func() { err = s.h.Send(port, m) }, func(fault string) {
		switch {
		case sdk.IsPermanent(err) || sdk.IsGone(err):
			s.t.Fatalf("send returned a permanent error (%v) %s; a network error must be retryable", err, fault)
		case sdk.IsDisconnected(err) && s.has(m):
			s.t.Fatalf("send returned Disconnected (%v) %s, but the message arrived; the runtime would send a duplicate", err, fault)
		case err != nil:
			s.sendAgain(s.h, m, fault, sdk.IsDisconnected(err))
		}
		if n := s.copies(m); n != 1 {
			s.t.Fatalf("a message arrived %d times, want 1: send returned %v %s, and any retry reported success", n, err, fault)
		}
	}}
}

func (s *sinkTrials) probingSent() trial {
	return s.probing(s.deliver(), sdk.Absent, "Absent for a message that had arrived", "send a duplicate")
}

func (s *sinkTrials) probingUnsent() trial {
	s.deliver()
	return s.probing(s.newMessage(100), sdk.Arrived, "Arrived for a message that was never sent", "lose the message")
}

func (s *sinkTrials) probing(m Message, wrong sdk.Arrival, answer, effect string) trial {
	m.Redelivered = true
	var got sdk.Arrival
	var err error
	return trial{func() { got, err = s.h.Probe(port, m) }, func(fault string) {
		if err == nil && got == wrong {
			s.t.Fatalf("probe returned %s %s, so the runtime would %s; return the error instead", answer, fault, effect)
		}
	}}
}

func (s *sinkTrials) staging() trial {
	s.deliver()
	m := s.expect(100)
	var receipt string
	var err error
	return trial{func() { receipt, err = s.h.Stage(port, m) }, func(fault string) {
		s.retryable("stage", err, fault)
		if err != nil {
			m.Attempted = true
			s.retry("stage", func() (err error) {
				receipt, err = s.h.Stage(port, m)
				return err
			})
		}
		s.finish(m, receipt, "stage "+fault)
	}}
}

func (s *sinkTrials) publishing(repeated bool) func() trial {
	return func() trial {
		m := s.expect(100)
		receipt := s.stage(s.h, m)
		var got sdk.Publication
		var err error
		return trial{func() { got, err = s.h.Publish(port, m, receipt, repeated) }, func(fault string) {
			s.retryable("publish", err, fault)
			switch visible := s.has(m); {
			case err == nil && !visible:
				s.t.Fatalf("publish returned Arrival %d and no error %s, but the message is still staged; return the error instead", got.Arrival, fault)
			case sdk.IsDisconnected(err) && visible:
				s.t.Fatalf("publish returned Disconnected (%v) %s, but it published the message; return a plain error", err, fault)
			}
			s.finish(m, receipt, "publish "+fault)
		}}
	}
}

func (s *sinkTrials) abortingStaged() trial {
	m := s.newMessage(100)
	receipt := s.stage(s.h, m)
	var got sdk.Arrival
	var err error
	return trial{func() { got, err = s.h.Abort(port, receipt) }, func(fault string) {
		switch {
		case err == nil && got == sdk.Arrived:
			s.t.Fatalf("abort returned Arrived for an unpublished message %s, so the runtime would lose the message", fault)
		case err == nil && got == sdk.Absent:
			_, _ = s.h.Publish(port, m, receipt, true) // a former owner's late call; only its effect matters
			if s.has(m) {
				s.t.Fatalf("abort returned Absent %s, but the message could still be published; return the error instead", fault)
			}
		default:
			s.retry("abort", func() error {
				_, err := s.h.Abort(port, receipt)
				return err
			})
		}
	}}
}

func (s *sinkTrials) abortingPublished() trial {
	receipt := s.published()
	var got sdk.Arrival
	var err error
	return trial{func() { got, err = s.h.Abort(port, receipt) }, func(fault string) {
		if err == nil && got == sdk.Absent {
			s.t.Fatalf("abort returned Absent for a published message %s, so the runtime would send a duplicate", fault)
		}
		s.retry("release", func() error { return s.h.Release(port, receipt) })
	}}
}

// releasing must be the last trial of an outage, because it expects an otherwise clean destination.
func (s *sinkTrials) releasing() trial {
	receipt := s.published()
	var err error
	return trial{func() { err = s.h.Release(port, receipt) }, func(fault string) {
		if err != nil {
			s.retry("release", func() error { return s.h.Release(port, receipt) })
		}
		s.nothingLeft("a release that was first called " + fault)
	}}
}

// published stages and publishes a message, and returns its receipt.
func (s *sinkTrials) published() string {
	m := s.expect(100)
	receipt := s.stage(s.h, m)
	s.publish(s.h, m, receipt, false)
	return receipt
}

// finish publishes and releases a staged message, as the runtime does after a fault.
func (s *sinkTrials) finish(m Message, receipt, after string) {
	s.retry("publish", func() error {
		_, err := s.h.Publish(port, m, receipt, true)
		return err
	})
	s.retry("release", func() error { return s.h.Release(port, receipt) })
	if n := s.copies(m); n != 1 {
		s.t.Fatalf("a message arrived %d times, want 1, after a call to %s", n, after)
	}
}

func (s *sinkTrials) retryable(method string, err error, fault string) {
	if sdk.IsPermanent(err) || sdk.IsGone(err) {
		s.t.Fatalf("%s returned a permanent error (%v) %s, so the runtime would suspend the message; return Disconnected or a plain error", method, err, fault)
	}
}

// retry repeats a call until it succeeds.
func (s *sinkTrials) retry(method string, call func() error) {
	deadline := time.Now().Add(s.h.timeout)
	for err := call(); err != nil; err = call() {
		if time.Now().After(deadline) || s.t.Context().Err() != nil {
			s.t.Fatalf("%s still fails after the fault ended: %v", method, err)
		}
		s.h.sleep(retryDelay)
	}
}

// has reports whether a message is at the destination.
func (c *sinkCheck) has(m Message) bool { return c.copies(m) > 0 }

// copies counts the copies of a message at the destination.
func (c *sinkCheck) copies(m Message) int {
	c.t.Helper()
	return len(slices.DeleteFunc(slices.Clone(c.f.Received(c.t)), func(r Received) bool {
		return !bytes.Equal(r.Content, m.Parts[0].Content)
	}))
}

// sendAgain retries a failed send the way the runtime does. It probes first, unless the message
// is known to be absent, and repeats until the send succeeds.
func (c *sinkCheck) sendAgain(h *Handler, m Message, after string, absent bool) {
	c.t.Helper()
	m.Attempted = true
	for deadline := time.Now().Add(h.timeout); ; h.sleep(retryDelay) {
		var err error
		m.Redelivered = !absent
		if c.Probes && !absent {
			var arrival sdk.Arrival
			if arrival, err = h.Probe(port, m); err == nil && arrival == sdk.Arrived {
				return
			}
			m.Redelivered = arrival != sdk.Absent
		}
		if err == nil {
			mayDuplicate := m.Redelivered && !c.Deduplicates
			if mayDuplicate && c.has(m) {
				return // in doubt: the runtime reports this duplicate, so it is not the adapter's fault
			}
			if err = h.Send(port, m); err == nil {
				return
			}
			absent = sdk.IsDisconnected(err)
		}
		if time.Now().After(deadline) || c.t.Context().Err() != nil {
			c.t.Fatalf("a send failed %s, and resending kept failing: %v", after, err)
		}
	}
}
