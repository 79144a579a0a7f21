package intake

import (
	"cmp"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// maxArrivals limits the points that a brokerBacklog remembers.
	maxArrivals = 256
	// atBroker is the key under which the age of a broker's backlog is passed to the next owner.
	atBroker = "at the broker"
)

// brokerBacklog holds a broker's count, and estimates its age. Few brokers tell when their oldest
// message arrived, but all hand messages out in order.
type brokerBacklog struct {
	report *adapterpb.Backlog // nil if the count is unknown
	// offered and finished count this node's messages.
	offered, finished int64
	arrivals          []arrival // oldest first
	// inherited is the age that a previous owner saw. It applies until a message is consumed.
	inherited time.Time
}

// arrival records that the messages up to a running total had arrived at some time.
type arrival struct {
	total int64
	at    time.Time
}

func (b *brokerBacklog) counted(report *adapterpb.Backlog, now time.Time) {
	if report.GetCount() < 0 {
		b.report = nil
		return
	}
	b.report = report
	consumed := b.consumed()
	total := consumed + report.GetCount()
	if !b.inherited.IsZero() {
		b.arrivals = []arrival{{consumed + 1, b.inherited}}
		b.inherited = time.Time{}
	}
	for i := range b.arrivals { // messages may also expire or be purged
		b.arrivals[i].total = min(b.arrivals[i].total, total)
	}
	b.arrivals = append(b.arrivals, arrival{total, now})
	b.arrivals = slices.CompactFunc(b.arrivals, func(x, y arrival) bool { return x.total == y.total })
	b.arrivals = slices.DeleteFunc(b.arrivals, func(a arrival) bool { return a.total <= consumed })
	if len(b.arrivals) > maxArrivals {
		b.dropClosestArrival()
	}
}

// consumed returns the running total of the messages that have left the count.
func (b *brokerBacklog) consumed() int64 {
	if b.report.GetOnlyUnfetched() {
		return cmp.Or(b.report.GetConsumed(), b.offered)
	}
	return cmp.Or(b.report.GetConsumed(), b.finished)
}

// dropClosestArrival keeps the points evenly spread. Its messages count as slightly younger.
func (b *brokerBacklog) dropClosestArrival() {
	gap := func(i int) time.Duration { return b.arrivals[i+1].at.Sub(b.arrivals[i-1].at) }
	closest := 1
	for i := 2; i < len(b.arrivals)-1; i++ {
		if gap(i) < gap(closest) {
			closest = i
		}
	}
	b.arrivals = slices.Delete(b.arrivals, closest, closest+1)
}

// since returns when the oldest message was first counted, or the zero time.
func (b *brokerBacklog) since() time.Time {
	for _, a := range b.arrivals {
		if a.total > b.consumed() {
			return a.at
		}
	}
	return b.inherited
}

func (b *brokerBacklog) summary() *apitypes.BrokerBacklog {
	if b.report == nil {
		return nil
	}
	return &apitypes.BrokerBacklog{Count: int(b.report.GetCount()), OnlyUnfetched: b.report.GetOnlyUnfetched(), Since: apitypes.Time(b.since())}
}
