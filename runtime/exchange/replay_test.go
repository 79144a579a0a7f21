package exchange

import (
	"testing"
	"time"
)

// offerRewound offers the message "x" from a consumer that was rewound at the given time.
func (b anonymousBroker) offerRewound(at time.Time) {
	b.w.mu.Lock()
	b.w.items["x"] = "order"
	b.w.mu.Unlock()
	o := offerOf("x", int64(len("order")))
	o.GetOffer().Item.RewoundMs = at.UnixMilli()
	b.e.Handle(b.link, o)
	waitIdle()
	time.Sleep(time.Second)
}

func TestEachRewindDeliversASettledMessageOnceMore(t *testing.T) {
	withEachBroker(t, func(b anonymousBroker) {
		for copies := 1; copies <= 3; copies++ {
			rewound := time.Now()
			b.offerRewound(rewound)
			b.offerRewound(rewound) // the broker has lost the acknowledgment
			b.w.wantRepeats(copies, 0)
		}
	})
}

func TestRewindReportsAnUnsettledMessageInsteadOfRepeatingIt(t *testing.T) {
	withEachBroker(t, func(b anonymousBroker) {
		b.w.setSettleFails(true)
		b.offerRewound(time.Now())
		b.w.setSettleFails(false)
		b.offerRewound(time.Now())
		b.w.wantRepeats(1, 1)
	})
}
