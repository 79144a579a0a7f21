package pipeline

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

// bubble runs a test with a fake clock. It also fails if a goroutine is left.
func bubble(t *testing.T, test func(t *testing.T, f *fixture)) {
	race.Synctest(t, func(t *testing.T) { test(t, newFixture(t)) })
}

// slow takes a second, and then does what the message says.
func slow(c *call) {
	if c.text == "crash" {
		c.crash()
		return
	}
	wait := time.After(time.Second)
	if c.text == "hang" {
		wait = nil
	}
	select {
	case <-wait:
		upper(c)
	case <-c.ctx.Done():
	}
}

func TestOnlyTheMessageThatCrashesAProcessFails(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		c := f.chain(f.step("slow", slow))
		a, b := f.start(t.Context(), c, "a"), f.start(t.Context(), f.chain(f.step("slow", slow)), "b")
		synctest.Wait()
		equal(t, f.launches.Load(), 1)
		f.expect(c, "crash", "failure: step 1 (slow): the step's process exited twice while it worked on this message; `fairlead events` has the cause: unexpected EOF")
		equal(t, <-a, "A")
		equal(t, <-b, "B")

		before := f.launches.Load()
		f.expect(c, "c", "C")
		f.expect(c, "d", "D")
		equal(t, f.launches.Load(), before+1)
	})
}

func TestPartsFromBeforeACrashAreNotRepeated(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		var crashed atomic.Bool
		f.expect(f.chain(f.step("split", func(c *call) {
			if c.send(part(inline("a"))); !crashed.Swap(true) {
				c.crash()
			}
			c.send(part(inline("b")), endOfParts())
		})), "", "a|b")
	})
}

func TestAHungStepIsKilled(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		step := f.step("slow", slow)
		step.Timeout = time.Minute
		c := f.chain(step)
		hung := f.start(t.Context(), c, "hang")
		time.Sleep(step.Timeout + hangGrace - time.Millisecond)
		equal(t, len(hung), 0)
		f.expect(c, "a", "A") // it is in the process when that is killed
		equal(t, <-hung, "failure: step 1 (slow): timed out after 1m0s and did not stop; its process was killed")
		equal(t, exited(f.processes[0]), true)
	})
}

func TestTheTimeoutAppliesToEachPart(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		step := f.step("slow", slow)
		step.Timeout = 2 * time.Second
		f.expect(f.chain(f.step("split", splitAt(",")), step), strings.Repeat("a,", 99)+"a", strings.Repeat("A|", 99)+"A")
	})
}

func TestStoppingNeverFailsAMessage(t *testing.T) {
	const stopped = "retry: the steps have been stopped"
	closeRunner := func(f *fixture, _ *Chain, _ context.CancelFunc) { f.runner.Close() }
	restart := func(f *fixture, _ *Chain, _ context.CancelFunc) { f.runner.Restart() }
	cancel := func(_ *fixture, _ *Chain, cancel context.CancelFunc) { cancel() }
	closeChain := func(_ *fixture, c *Chain, _ context.CancelFunc) { c.Close() }
	type events = []func(*fixture, *Chain, context.CancelFunc)
	for name, tt := range map[string]struct {
		events events
		want   string
	}{
		"close the runner":     {events{closeRunner}, stopped},
		"close the chain":      {events{closeChain}, stopped},
		"cancel":               {events{cancel}, "retry: context canceled"},
		"restart":              {events{restart}, "A|B"},
		"restart twice":        {events{restart, restart}, stopped},
		"restart, then close":  {events{restart, closeRunner}, stopped},
		"restart, then cancel": {events{restart, cancel}, "retry: context canceled"},
	} {
		for _, skipBadParts := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				bubble(t, func(t *testing.T, f *fixture) {
					f.options.SkipBadParts = skipBadParts
					// Like a step that has removed its files, this one fails once it is closed.
					c := f.chain(f.step("split", splitAt(",")), f.step("slow", func(c *call) {
						time.Sleep(time.Second)
						if _, open := c.plugin.open.Load(c.request.GetId()); !open {
							c.send(failed("closed"))
							return
						}
						upper(c)
					}))
					ctx, cancel := context.WithCancel(t.Context())
					defer cancel()
					done := f.start(ctx, c, "a,b")
					for _, event := range tt.events {
						synctest.Wait()
						event(f, c, cancel)
					}
					equal(t, <-done, tt.want)
					time.Sleep(time.Minute) // lets the step return
				})
			})
		}
	}
}

func TestASlowOpenDoesNotKeepOtherStepsOpen(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		var opened atomic.Pointer[call]
		first := f.step("first", pass)
		first.When = func(p map[string]string) (bool, error) { return opened.Load() != nil, nil }
		first.Properties = func(context.Context) ([]byte, error) {
			time.Sleep(2 * closeTimeout)
			return []byte("{}"), nil
		}
		c := f.chain(first, f.step("second", func(c *call) {
			opened.Store(c)
			pass(c)
		}))
		f.expect(c, "a", "a")
		done := f.start(t.Context(), c, "a")
		synctest.Wait()
		c.Close()
		equal(t, <-done, "retry: the steps have been stopped")
		opened.Load().plugin.open.Range(func(id, _ any) bool {
			t.Errorf("step %v is still open, with its secrets and files", id)
			return true
		})
	})
}

func TestAStepThatCannotBeOpenedFailsNoMessage(t *testing.T) {
	f := newFixture(t)
	var properties string
	var unresolved error
	step := f.step("upper", upper)
	step.Properties = func(context.Context) ([]byte, error) { return []byte(properties), unresolved }
	c := f.chain(step)

	f.launchErr = errors.New("not installed")
	f.expect(c, "a", "retry: step 1 (upper): not installed")
	f.launchErr, unresolved = nil, errors.New("no such secret")
	f.expect(c, "a", "retry: step 1 (upper): no such secret")
	unresolved, properties = nil, `"invalid"`
	f.expect(c, "a", "retry: step 1 (upper): no such key")
	_, err := c.Warnings(t.Context())
	equal(t, summarize(nil, err), "retry: step 1 (upper): no such key")

	properties = "{}"
	f.expect(c, "a", "A")
	warnings, err := c.Warnings(t.Context())
	equal(t, err, nil)
	equal(t, strings.Join(warnings, "|"), "step 1 (upper): expires soon")
}
