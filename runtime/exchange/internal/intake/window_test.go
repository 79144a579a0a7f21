package intake

import (
	"slices"
	"strconv"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestWaitingOffersWidenTheWindowUpToItsLimits(t *testing.T) {
	for name, c := range map[string]struct {
		queued, want                         int
		size                                 int64
		fixed, ordered, large, full, blocked bool
	}{
		"below the limits": {queued: 200, want: 200},
		"message limit":    {queued: 2000, want: maxWindow, blocked: true},
		"byte limit":       {queued: 200, size: 1 << 20, want: 32, blocked: true},
		"split messages":   {queued: 200, large: true, want: 64, blocked: true},
		"broker's limit":   {queued: 30, full: true, want: 30, blocked: true},
		"older adapter":    {queued: 200, fixed: true, want: 2, blocked: true},
		"ordered":          {queued: 200, ordered: true, want: 2, blocked: true},
	} {
		t.Run(name, func(t *testing.T) {
			s, extra, offered := newSimulation(t, c.ordered), 0, 0
			s.closed["closed"] = true
			schedule := func() {
				if !slices.Contains(s.Ready(), Effect(Reschedule{})) {
					return
				}
				requests, _ := s.Schedule()
				for _, r := range requests {
					if w := r.GetWiden(); w != nil {
						extra = int(w.GetExtra())
					}
				}
			}
			offer := func(key string) {
				item := &adapterpb.Item{Key: key, Context: map[string]string{"lane": key}}
				s.offered(&adapterpb.Offer{Item: item, Widens: !c.fixed})
				schedule()
			}
			for ; offered < min(c.queued, s.cfg.MaxInFlight+extra); offered++ {
				key := strconv.Itoa(offered)
				if offer(key); !s.flights.has(key) {
					t.Fatalf("offer %s did not start", key)
				}
				s.wait(key, "closed", &ports.Attempts{}, oneSend{c.size, c.large})
				schedule()
			}
			s.Handle(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_SourceFull{SourceFull: &adapterpb.SourceFull{Full: c.full}}})
			s.Tick(false)
			s.now = s.now.Add(blockedAfter)
			if reason := s.blockedReason(); offered != c.want || (reason != "") != c.blocked {
				t.Errorf("%d offers and alert %q, want %d and blocked=%v", offered, reason, c.want, c.blocked)
			}

			before := extra
			s.Attached()
			extra = 0
			if schedule(); extra != 0 {
				t.Error("a new handler was widened before its first offer")
			}
			if offer("0"); extra != before {
				t.Errorf("a new handler may make %d extra offers, want %d", extra, before)
			}

			clear(s.closed)
			s.Queues.Recheck()
			if schedule(); extra != 0 || s.Queues.yieldedBytes != 0 || s.blockedReason() != "" {
				t.Errorf("after the wait: %d extra offers, %d idle bytes, alert %q", extra, s.Queues.yieldedBytes, s.blockedReason())
			}
		})
	}
}

func TestFullWindowIsReportedIfAFallbackBlocksTheOnlyPort(t *testing.T) {
	s := newFanOut(t, false)
	s.cfg.Ports, s.cfg.SeveralPorts = []string{"ok"}, false
	s.offerWaiting(2, false)
	s.Tick(false)
	if s.now = s.now.Add(blockedAfter); !s.reportsLatePort() {
		t.Error("no alert")
	}
}

func TestSourceWithADeliveryLimitWidensAndStillPauses(t *testing.T) {
	s := newFanOut(t, false)
	for range MaxReclaims {
		if s.isPaused() {
			t.Fatal("paused too early")
		}
		s.offerLimited(50, strconv.Itoa)
		s.disconnect()
	}
	if !s.isPaused() || s.window.extra != 50 {
		t.Errorf("paused=%v with %d extra offers, want a pause and 50", s.isPaused(), s.window.extra)
	}
}

func TestMessagesWithoutAnIDWidenOnlyForOnePort(t *testing.T) {
	for want, pending := range map[int][]string{2: {"late"}, 0: {"ok", "late"}} {
		s := newFanOut(t, false)
		s.offerLimited(2, func(i int) string { return oncekey.New(strconv.Itoa(i)) })
		for key := range s.flights.byKey {
			s.SetFate(key, &pb.Fate{State: pb.Fate_INTENDED, Pending: pending}, false)
		}
		if got := s.window.extraOffers(); got != want {
			t.Errorf("ports %v: %d extra offers, want %d", pending, got, want)
		}
	}
}

func TestDeliveredMessageIsRememberedWhileAnEarlierOneWaits(t *testing.T) {
	s := newFanOut(t, false)
	s.Attached()
	s.offerLimited(1, strconv.Itoa)
	s.SetFate("behind", &pb.Fate{State: pb.Fate_DELIVERED}, false)
	s.now = s.now.Add(2 * PushedGrace)
	if s.Tick(false); len(s.Absent(s.now)) > 0 {
		t.Error("the fate is forgotten, so the message would be delivered again")
	}
	if len(s.Absent(s.now.Add(redeliveryWait))) == 0 {
		t.Error("the fate is never forgotten")
	}
}

// offerLimited is offerWaiting for a source that widens and has a delivery limit.
func (s *simulation) offerLimited(n int, key func(int) string) {
	for i := range n {
		s.offerForLatePort(&adapterpb.Offer{Item: &adapterpb.Item{Key: key(i)}, WidensWithLimit: true})
	}
}

func TestRetryDoesNotHideThatTheBrokersLimitIsReached(t *testing.T) {
	s := newSimulation(t, false)
	s.closed["closed"] = true
	offer := func(key string) { s.offered(&adapterpb.Offer{Item: &adapterpb.Item{Key: key}, Widens: true}) }
	for _, key := range []string{"a", "b"} {
		offer(key)
		s.Ready()
		s.wait(key, "closed", &ports.Attempts{}, oneSend{})
	}
	s.Handle(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_SourceFull{SourceFull: &adapterpb.SourceFull{Full: true}}})
	s.Tick(false)
	s.now = s.now.Add(blockedAfter)
	s.Queues.resumeAll(s.Queues.loaded["a"])
	s.Tick(false)
	if s.blockedReason() == "" {
		t.Error("the alert has ended during a retry")
	}
	offer("c")
	s.Ready()
	if reason := s.blockedReason(); reason != "" {
		t.Errorf("a new message is on its way, but the alert is %q", reason)
	}
}
