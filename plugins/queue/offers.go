package main

import (
	"sync"
	"time"
)

const (
	// ackedLimit is the number of acknowledged keys to remember. While a redelivery travels from
	// the connection to the source, only the messages already held and those that arrived before
	// it can be acknowledged, so this is enough.
	answeredLimit = 2 * maxPrefetch
	// ackedFor is how long a key is remembered, which is far longer than that trip takes. A
	// later redelivery is intentional: an operator has rewound the consumer.
	answeredFor = 10 * time.Second
)

// deduper detects redeliveries of messages that the source still holds or has just acknowledged.
// The broker redelivers a message after ack_wait without a heartbeat, for example after an
// outage. If the runtime received such a duplicate, it could sit in the backlog until long after
// the acknowledgment, when its key has been forgotten, and be delivered twice.
type offers struct {
	mu       sync.Mutex
	held     map[string]*delivery
	answered map[string]answered
	// order is a ring buffer of the keys in acked. next is the index of the oldest.
	order []string
	next  int
}

// ackRecord is the confirmed acknowledgment that settled a message.
type answered struct {
	text string
	at   time.Time
}

func newOffers() *offers {
	return &offers{held: map[string]*delivery{}, answered: map[string]answered{}}
}

// arrival classifies an incoming message.
type offer int

const (
	offerNew      offer = iota // held from now until release
	offerHeld                  // redelivery of a held message
	offerAnswered              // redelivery of an acknowledged message; the ack may need repeating
)

// arrived registers and classifies a message. For arrivalAcked, it also returns the
// acknowledgment that was sent.
func (o *offers) arrived(d *delivery) (is offer, answer string) {
	key := d.key()
	o.mu.Lock()
	defer o.mu.Unlock()
	// An earlier session may have used a different consumer, whose messages can no longer be
	// acknowledged.
	if first := o.held[key]; first != nil && first.ses.created.Equal(d.ses.created) {
		first.beaten.Store(d.beaten.Load()) // the redelivery restarted ack_wait
		return offerHeld, ""
	}
	if a, ok := o.answered[key]; ok && time.Since(a.at) < answeredFor {
		return offerAnswered, a.text
	}
	o.held[key] = d
	return offerNew, ""
}

// release forgets a held message. It is called before a requeue, and when the source is done
// with the message.
func (o *offers) release(d *delivery) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if key := d.key(); o.held[key] == d {
		delete(o.held, key)
	}
}

// settled records an acknowledgment that the broker has confirmed.
func (o *offers) settled(d *delivery, answer string) {
	key := d.key()
	o.mu.Lock()
	defer o.mu.Unlock()
	_, known := o.answered[key]
	o.answered[key] = answered{answer, time.Now()}
	switch {
	case known:
	case len(o.order) < answeredLimit:
		o.order = append(o.order, key)
	default:
		delete(o.answered, o.order[o.next])
		o.order[o.next] = key
		o.next = (o.next + 1) % answeredLimit
	}
}
