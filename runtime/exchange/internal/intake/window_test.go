package intake

import (
	"slices"
	"strconv"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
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
