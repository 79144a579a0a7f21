package delivery

import (
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// TrafficRecorder counts messages. A location is identified by its Record. Messages are counted
// after the commit that keeps a later attempt or owner from counting them again. The methods must
// not block.
type TrafficRecorder interface {
	// Received counts a message that a location has picked up.
	Received(record string, size int64)
	// Completed records the time from picking a message up until its last port had it.
	Completed(record string, latency time.Duration)
	// LocationFailed counts a failed read or a suspension.
	LocationFailed(record string)
	// Sent counts a message that has arrived at a port.
	Sent(record, port string, size int64, latency time.Duration)
	// PortFailed counts a failed attempt.
	PortFailed(port string)
}

// pickupTime returns when an item was first picked up, possibly by a previous owner.
func pickupTime(fate *pb.Fate) time.Time {
	if ms := fate.GetIntendedAtMs(); ms != 0 {
		return time.UnixMilli(ms)
	}
	return time.Now()
}

// countReceived counts a new item once it has a fate. An at-least-once item leaves no trace if its
// delivery is interrupted, so it counts only when a port has it or it is suspended.
func (j *journal) countReceived(f *itemFate, m *Message) {
	if !j.uncounted {
		return
	}
	fate := f.current()
	leavesNoTrace := f.skipsLedger() && len(fate.GetDelivered()) == 0
	if fate == nil || leavesNoTrace {
		return
	}
	j.uncounted = false
	j.to.Traffic.Received(j.to.Record, ports.SizeOf(m))
}

// countCompleted records the latency of an item. Its parts do not count separately.
func (j *journal) countCompleted() {
	if j.partOf == "" {
		j.to.Traffic.Completed(j.to.Record, time.Since(j.pickedUp))
	}
}

func (s *portSend) countSent() {
	if s.state == dropped {
		return
	}
	s.journal.to.Traffic.Sent(s.journal.to.Record, s.port, ports.SizeOf(s.m), time.Since(s.journal.pickedUp))
}

// reportArrival reports an item that the location has picked up for the first time.
func (j *journal) reportArrival(fate *itemFate, m *Message) {
	j.countReceived(fate, m)
	f := j.to.Arrived
	if f == nil || !j.fresh {
		return
	}
	j.fresh = false
	properties := m.GetContext()
	if properties == nil {
		properties = j.item.GetContext()
	}
	f(j.to.Location, j.name(), properties)
}
