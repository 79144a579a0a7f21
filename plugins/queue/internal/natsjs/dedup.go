package natsjs

import (
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

const (
	// ackedLimit is the number of acknowledged keys to remember. While a redelivery travels from
	// the connection to the source, only the messages already held and those that arrived before
	// it can be acknowledged, so this is enough.
	ackedLimit = 2 * mq.MaxHeld
	// ackedFor is how long a key is remembered, which is far longer than that trip takes. A
	// later redelivery is intentional: an operator has rewound the consumer.
	ackedFor = 10 * time.Second
)

// deduper detects redeliveries of messages that the source still holds or has just acknowledged.
// The broker redelivers a message after ack_wait without a heartbeat, for example after an
// outage. If the runtime received such a duplicate, it could sit in the backlog until long after
// the acknowledgment, when its key has been forgotten, and be delivered twice.
type deduper struct {
	mu    sync.Mutex
	held  map[string]*delivery
	acked map[string]ackRecord
	// order is a ring buffer of the keys in acked. next is the index of the oldest.
	order []string
	next  int
}

// ackRecord is the confirmed acknowledgment that settled a message.
type ackRecord struct {
	text string
	at   time.Time
	// consumer is the creation time of the consumer that confirmed it.
	consumer time.Time
}

func newDeduper() *deduper {
	return &deduper{held: map[string]*delivery{}, acked: map[string]ackRecord{}}
}

// arrival classifies an incoming message.
type arrival int

const (
	arrivalNew   arrival = iota // held from now until release
	arrivalHeld                 // redelivery of a held message
	arrivalAcked                // redelivery of an acknowledged message; the ack may need repeating
)

// arrived registers and classifies a message. For arrivalAcked, it also returns the
// acknowledgment that was sent.
func (o *deduper) arrived(d *delivery) (is arrival, answer string) {
	key := d.key()
	o.mu.Lock()
	defer o.mu.Unlock()
	// An earlier session may have used a different consumer, whose messages can no longer be
	// acknowledged.
	if first := o.held[key]; first != nil && first.ses.created.Equal(d.ses.created) {
		first.lastBeat.Store(d.lastBeat.Load()) // the redelivery restarted ack_wait
		return arrivalHeld, ""
	}
	if a, ok := o.acked[key]; ok && a.consumer.Equal(d.ses.created) && time.Since(a.at) < ackedFor {
		return arrivalAcked, a.text
	}
	o.held[key] = d
	return arrivalNew, ""
}

// release forgets a held message. It is called before a requeue, and when the source is done
// with the message.
func (o *deduper) release(d *delivery) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if key := d.key(); o.held[key] == d {
		delete(o.held, key)
	}
}

// settled records an acknowledgment that the broker has confirmed.
func (o *deduper) settled(d *delivery, answer string) {
	key := d.key()
	o.mu.Lock()
	defer o.mu.Unlock()
	_, known := o.acked[key]
	o.acked[key] = ackRecord{answer, time.Now(), d.ses.created}
	switch {
	case known:
	case len(o.order) < ackedLimit:
		o.order = append(o.order, key)
	default:
		delete(o.acked, o.order[o.next])
		o.order[o.next] = key
		o.next = (o.next + 1) % ackedLimit
	}
}

// heldSequences returns the sequence numbers of the held messages.
func (o *deduper) heldSequences() map[uint64]bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	all := make(map[uint64]bool, len(o.held))
	for _, d := range o.held {
		all[d.seq] = true
	}
	return all
}
