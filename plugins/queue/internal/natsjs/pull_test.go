package natsjs

import (
	"testing"

	"github.com/nats-io/nats.go"
)

func TestPullRequestLimits(t *testing.T) {
	const mib = 1 << 20
	for name, c := range map[string]struct {
		prefetch, largest, held, heldBytes, asked, maxBatch int
		want, bytes                                         int
	}{
		"all of it":                    {prefetch: 16, largest: mib, want: 16},
		"what the broker can buffer":   {prefetch: 1024, largest: mib, want: 1024, bytes: 32 * mib},
		"one, however large":           {prefetch: 16, largest: 100 * mib, want: 16, bytes: 100 * mib},
		"no second one":                {prefetch: 16, largest: 100 * mib, held: 1, heldBytes: 100 * mib, want: 0},
		"memory is full":               {prefetch: 1024, largest: mib, held: 70, heldBytes: 64 * mib, want: 0},
		"memory is nearly full":        {prefetch: 1024, largest: mib, held: 70, heldBytes: 60 * mib, want: 954, bytes: 4 * mib},
		"many small ones held":         {prefetch: 1024, largest: mib, held: 1000, heldBytes: mib, want: 24},
		"little, but nothing asked":    {prefetch: 16, largest: mib, held: 15, want: 1},
		"little, and some asked":       {prefetch: 16, largest: mib, held: 8, asked: 5, want: 0},
		"a quarter, and some asked":    {prefetch: 16, largest: mib, held: 8, asked: 4, want: 4},
		"more than is wanted":          {prefetch: 16, largest: mib, held: 20, want: 0},
		"the consumer's largest batch": {prefetch: 16, largest: mib, maxBatch: 5, want: 5},
		"one at a time":                {prefetch: 1, largest: mib, want: 1},
	} {
		t.Run(name, func(t *testing.T) {
			p := &puller{
				ses:     &session{prefetch: c.prefetch, maxBatch: c.maxBatch},
				largest: c.largest, held: c.held, heldBytes: c.heldBytes, asked: c.asked,
			}
			if n, bytes := p.roomLocked(); n != c.want || c.bytes > 0 && bytes != c.bytes {
				t.Errorf("room for %d of %d bytes, want %d of %d", n, bytes, c.want, c.bytes)
			}
		})
	}
}

func TestExhaustedRequestWaitsForOneReleaseInEitherOrder(t *testing.T) {
	for _, c := range []struct {
		events    []string
		wantsMore bool
	}{
		{[]string{"reply"}, false},
		{[]string{"reply", "release"}, true},
		{[]string{"release", "reply"}, true},
	} {
		p := &puller{ses: &session{prefetch: 1000}, held: 2, asked: 998, requests: []request{{n: 998}}}
		p.deliveries.Add(p.held)
		for _, event := range c.events {
			if event == "release" {
				p.release(&nats.Msg{})
			} else {
				p.handleStatus(p.inbox, &nats.Msg{Header: nats.Header{"Description": {"Message Size Exceeds MaxBytes"}}}, "409")
			}
		}
		if got := p.dueLocked(); got != c.wantsMore {
			t.Errorf("after %v, another request is due: %t, want %t", c.events, got, c.wantsMore)
		}
	}
}
