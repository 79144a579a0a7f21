package handler

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk/bootclock"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// frequentPings leaves a healthy adapter time to respond on a busy machine, despite its low priority.
var frequentPings = times{pingEvery: 50 * time.Millisecond, pongWithin: 2 * time.Second}

func TestMissedPingsKillProcess(t *testing.T) {
	t.Parallel()
	s, _, _ := spec(t, "mute")
	s.times = frequentPings
	h := start(t, s) // mute ignores pings, but answers every lease with a message
	await(t, h.Done(), "the end of the handler")
	if err := h.Err(); !errors.Is(err, ErrNotAnswering) {
		t.Errorf("got %v, want ErrNotAnswering", err)
	}
	wantText(t, h.Err().Error(), "adapter mute (pid ", "stopped responding")
}

func TestPongsKeepProcessAlive(t *testing.T) {
	t.Parallel()
	s, _, _ := spec(t, "good")
	s.times = frequentPings
	h := start(t, s)
	select {
	case <-h.Done():
		t.Errorf("killed: %v", h.Err())
	case <-time.After(3 * s.times.pongWithin):
	}
}

func TestSlowReceiveDoesNotCountAgainstAdapter(t *testing.T) {
	t.Parallel()
	s, _, _ := spec(t, "good")
	s.times = frequentPings
	release, calls := make(chan struct{}), atomic.Int32{}
	s.Receive = func(m *adapterpb.FromAdapter) {
		if m.GetEndpointState().GetEndpoint() == "polled" && calls.Add(1) == 1 {
			<-release
		}
	}
	h := start(t, s)
	poll(t, h, "block")
	eventually(t, "Receive blocks", func() bool { return calls.Load() == 1 })
	looked := time.After(3 * s.times.pongWithin)
	select {
	case <-h.Done():
		t.Errorf("killed while we did not listen: %v", h.Err())
	case <-looked:
	}
	close(release)
	poll(t, h, "again")
	eventually(t, "it continues", func() bool { return calls.Load() == 2 })
}

func TestLeaseExpiryKillsProcess(t *testing.T) {
	s, _, _ := spec(t, "good")
	var end atomic.Int64 // zero until the process has started, however long that takes
	s.Lease = func() bootclock.Time {
		return cmp.Or(bootclock.Time(end.Load()), bootclock.Now().Add(5*time.Second))
	}
	h := start(t, s)
	end.Store(int64(bootclock.Now().Add(500 * time.Millisecond)))
	await(t, h.Done(), "the end of the handler")
	if err := h.Err(); !errors.Is(err, ErrLeaseEnded) {
		t.Errorf("got %v, want ErrLeaseEnded", err)
	}
}

func TestLeaseExpiryKillsStoppedProcess(t *testing.T) {
	s, _, _ := spec(t, "good")
	lease := atomic.Int64{}
	lease.Store(int64(bootclock.Now().Add(time.Hour)))
	s.Lease = func() bootclock.Time { return bootclock.Time(lease.Load()) }
	h := start(t, s)
	freeze(t, h.PID())
	lease.Store(0)
	await(t, h.Done(), "the end of the handler")
	if err := h.Err(); !errors.Is(err, ErrLeaseEnded) {
		t.Errorf("got %v, want ErrLeaseEnded", err)
	}
}

func TestRenewReachesTheAdapter(t *testing.T) {
	s, heard, _ := spec(t, "good")
	fixed := bootclock.Now().Add(time.Hour)
	s.Lease = func() bootclock.Time { return fixed }
	h := start(t, s)
	if got, want := heard.state(t, "lease"), sprint(fixed); got != want {
		t.Errorf("first lease %s, want %s", got, want)
	}
	later := fixed.Add(time.Minute)
	h.Renew(later)
	h.Renew(fixed) // an earlier deadline is ignored
	if got, want := heard.state(t, "lease"), sprint(later); got != want {
		t.Errorf("renewed lease %s, want %s", got, want)
	}
}

func TestRenewNeverBlocksOnAnAdapterThatDoesNotRead(t *testing.T) {
	s, _, _ := spec(t, "good")
	h := start(t, s)
	freeze(t, h.PID())
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	big := sendMessage(1)
	big.GetSend().GetMessage().Parts[0].Content = &adapterpb.Part_Inline{Inline: make([]byte, 256<<10)}
	var err error
	for err == nil {
		err = h.Send(ctx, big)
	}
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("got %v, want deadline exceeded", err)
	}
	renewed := make(chan struct{})
	go func() {
		defer close(renewed)
		for i := range 1000 {
			h.Renew(bootclock.Now().Add(time.Hour + time.Duration(i)))
		}
	}()
	await(t, renewed, "the renewals")
}

func TestLeaseExitStatusIsRecognized(t *testing.T) {
	s, _, _ := spec(t, "good")
	h := start(t, s)
	poll(t, h, "exit-lease")
	await(t, h.Done(), "the end of the handler")
	if err := h.Err(); !errors.Is(err, ErrLeaseEnded) {
		t.Errorf("got %v, want ErrLeaseEnded", err)
	}
}

func TestDebuggedProcessMayStopUntilTheNodesLeaseEnds(t *testing.T) {
	s, heard, _ := spec(t, "good")
	s.Debug = true
	s.times = times{pingEvery: time.Millisecond, pongWithin: time.Nanosecond}
	deadline := bootclock.Now().Add(time.Hour)
	var lease, checks atomic.Int64
	lease.Store(int64(deadline))
	s.Lease = func() bootclock.Time {
		checks.Add(1)
		return bootclock.Time(lease.Load())
	}
	h := start(t, s)
	if got, want := heard.state(t, "lease"), sprint(deadline.Add(protocol.DebugTimeout)); got != want {
		t.Errorf("lease %s, want %s", got, want)
	}
	freeze(t, h.PID())
	checks.Store(0)
	eventually(t, "the stopped process is checked twice", func() bool { return checks.Load() >= 2 })
	lease.Store(0)
	await(t, h.Done(), "the end of the handler")
	if err := h.Err(); !errors.Is(err, ErrLeaseEnded) {
		t.Errorf("got %v, want ErrLeaseEnded", err)
	}
}
