package pipeline

import (
	"context"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// sharingFixture has one step, which takes the time each for a message and then does what its text says.
type sharingFixture struct {
	*fixture
	chain *Chain
	each  time.Duration
	// processors, if set, limits how many messages take their time at once.
	processors chan struct{}
	// largest is the highest number of inputs in a call, runs the total, and alone counts calls with one.
	largest, runs, alone atomic.Int32
}

func newSharingFixture(t *testing.T, pure bool, each time.Duration) *sharingFixture {
	f := &sharingFixture{fixture: newFixture(t), each: each}
	f.runner.cfg.Pure = func(string) bool { return pure }
	step := f.step("map", f.process)
	step.Timeout = time.Minute
	f.chain = f.fixture.chain(step)
	f.expect(f.chain, "first", "FIRST")
	f.runs.Store(0)
	return f
}

func (f *sharingFixture) process(c *call) {
	f.runs.Add(1)
	if len(c.request.GetInputs()) == 1 {
		f.alone.Add(1)
	}
	f.mu.Lock()
	f.largest.Store(max(f.largest.Load(), int32(len(c.request.GetInputs()))))
	f.mu.Unlock()
	if f.processors != nil {
		f.processors <- struct{}{}
		defer func() { <-f.processors }()
	}
	pause.For(c.ctx, f.each)
	switch c.text {
	case "fail":
		c.send(failed("bad record"))
	case "drop":
		c.send(&result{Kind: adapterpb.StepResult_DROPPED, Reason: "unwanted"})
	case "a,b":
		splitAt(",")(c)
	case "large":
		if c.request.GetInlineMax() > inlineMax {
			c.send(passed(inline(strings.Repeat("x", inlineMax+1))))
		} else {
			c.send(passed(c.spool("spooled")))
		}
	case "crash":
		c.crash()
	case "slow":
		pause.For(c.ctx, 30*time.Second)
		upper(c)
	default:
		upper(c)
	}
}

// startInOrder starts a message. The first one has its own call, and the following ones form a group.
func (f *sharingFixture) startInOrder(ctx context.Context, text string) <-chan string {
	defer synctest.Wait()
	return f.start(ctx, f.chain, text)
}

// startGood starts some messages, and returns a function that verifies their results.
func (f *sharingFixture) startGood(prefix string, n int) (verify func()) {
	var results []<-chan string
	for i := range n {
		results = append(results, f.startInOrder(f.t.Context(), fmt.Sprint(prefix, i)))
	}
	return func() {
		for i, result := range results {
			equal(f.t, <-result, fmt.Sprint(strings.ToUpper(prefix), i))
		}
	}
}

const quick = 100 * time.Microsecond

func TestOnlyQuickPureStepsShareCalls(t *testing.T) {
	for _, c := range []struct {
		pure    bool
		each    time.Duration
		largest int32
	}{{true, quick, sharedInputs}, {true, 2 * time.Millisecond, 5}, {true, time.Second, 1}, {false, quick, 1}} {
		race.Synctest(t, func(t *testing.T) {
			f := newSharingFixture(t, c.pure, c.each)
			start := time.Now()
			f.expect(f.chain, "lone", "LONE")
			equal(t, time.Since(start), c.each)
			f.startGood("m", 100)()
			equal(t, f.largest.Load(), c.largest)
			equal(t, f.runs.Load(), 101)
		})
	}
}

func TestAMessageInASharedCallEndsAsItWouldAlone(t *testing.T) {
	for _, text := range []string{"fail", "drop", "a,b", "large", "crash", "slow"} {
		t.Run(text, func(t *testing.T) {
			race.Synctest(t, func(t *testing.T) {
				want := <-newSharingFixture(t, false, quick).startInOrder(t.Context(), text)
				f := newSharingFixture(t, true, quick)
				start := time.Now()
				before := f.startGood("before", 4)
				odd := f.startInOrder(t.Context(), text)
				f.startGood("after", 4)()
				before()
				if took := time.Since(start); took > sharedTimeout+sharedTarget {
					t.Errorf("the other messages took %v", took)
				}
				equal(t, <-odd, want)
				equal(t, f.largest.Load(), 8)
			})
		})
	}
}

func TestASlowCallDoesNotHoldUpLaterMessages(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		f := newSharingFixture(t, true, quick)
		slow := f.startInOrder(t.Context(), "slow")
		for _, want := range []time.Duration{sharedTarget + quick, quick} {
			start := time.Now()
			f.expect(f.chain, "next", "NEXT")
			equal(t, time.Since(start), want)
			time.Sleep(sharedTarget)
		}
		equal(t, <-slow, "SLOW")
	})
}

func TestMessagesFinishIfNoSharedCallDoes(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		f := newSharingFixture(t, true, quick)
		f.each = 2 * sharedTimeout
		f.startGood("m", 100)()
	})
}

func TestCancelingAMessageLeavesTheOthersOfItsCall(t *testing.T) {
	for _, position := range []int{1, 3} { // 1 makes the call
		race.Synctest(t, func(t *testing.T) {
			f := newSharingFixture(t, true, quick)
			ctx, cancel := context.WithCancel(t.Context())
			before := f.startGood("before", position)
			canceled := f.startInOrder(ctx, "canceled")
			after := f.startGood("after", 4)
			time.Sleep(quick * 3 / 2)
			cancel()
			equal(t, <-canceled, "retry: context canceled")
			before()
			after()
		})
	}
}

func TestClosingDuringASharedCallFailsNoMessage(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		f := newSharingFixture(t, true, quick)
		f.startInOrder(t.Context(), "ahead")
		var wg sync.WaitGroup
		for _, text := range []string{"good", "fail", "slow", "good"} {
			result := f.startInOrder(t.Context(), text)
			wg.Go(func() { equal(t, <-result, "retry: "+errClosed.Error()) })
		}
		time.Sleep(quick * 3 / 2)
		f.chain.Close()
		wg.Wait()
	})
}

func TestSharingResumesWhileCallsWaitForAProcessor(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		f := newSharingFixture(t, true, time.Second) // after which calls are not shared
		f.each = time.Millisecond
		f.processors = make(chan struct{}, runtime.GOMAXPROCS(0))
		var senders sync.WaitGroup
		for range 32 * cap(f.processors) {
			senders.Go(func() {
				for range 10 {
					equal(t, <-f.start(t.Context(), f.chain, "m"), "M")
				}
			})
		}
		senders.Wait()
		if alone, runs := f.alone.Load(), f.runs.Load(); alone > runs/2 {
			t.Errorf("%d of %d messages had a call of their own", alone, runs)
		}
	})
}
