package amqp10

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/Azure/go-amqp"
)

const (
	// messageLockedUntil is an annotation specific to Azure Service Bus. It is the time at which
	// the message is redelivered unless its lock is renewed.
	messageLockedUntil = "x-opt-locked-until"
	// messageLockLost is the error condition for settling a message whose lock has expired.
	messageLockLost amqp.ErrCond = "com.microsoft:message-lock-lost"
	// maxLocksPerRequest is the number of locks that one request can renew.
	maxLocksPerRequest = 100
)

// locks renews the locks of the messages that a receiver holds, since a delivery can outlast its
// lock.
type locks struct {
	c     *conn
	queue string
	link  string // the receiver's name
	warn  func(subject, text string)
	// life is canceled when the connection ends.
	life context.Context
	end  context.CancelFunc

	mu    sync.Mutex
	held  map[*amqp.Message]*lock
	every time.Duration // renewal interval; 0 if the broker does not use locks
}

type lock struct {
	token amqp.UUID
	// acquired is not updated by renewals: it only exempts a new lock from the next round.
	acquired time.Time
	// held is canceled when the lock is lost.
	held context.Context
	lose context.CancelFunc
}

func newLocks(c *conn, queue, link string, warn func(subject, text string)) *locks {
	l := &locks{c: c, queue: queue, link: link, warn: warn, held: map[*amqp.Message]*lock{}}
	l.life, l.end = context.WithCancel(context.Background())
	return l
}

// add starts renewing the message's lock. held is canceled if the lock is lost, and is nil for a
// message without a lock. If first is true, the caller must start renewLoop.
func (l *locks) add(m *amqp.Message) (held context.Context, first bool) {
	until, locked := m.Annotations[messageLockedUntil].(time.Time)
	if !locked || len(m.DeliveryTag) != len(amqp.UUID{}) {
		return nil, false
	}
	one := &lock{token: lockToken(m.DeliveryTag), acquired: time.Now()}
	one.held, one.lose = context.WithCancel(l.life)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.held[m] = one
	if every := renewEvery(until); l.every == 0 || every < l.every {
		first, l.every = l.every == 0, every
	}
	return one.held, first
}

// lockToken converts a delivery tag, which uses .NET GUID byte order, to a lock token.
func lockToken(tag []byte) amqp.UUID {
	t := amqp.UUID(tag)
	t[0], t[1], t[2], t[3] = t[3], t[2], t[1], t[0]
	t[4], t[5], t[6], t[7] = t[5], t[4], t[7], t[6]
	return t
}

// remove stops renewing the lock of a settled message, and reports whether the lock was lost.
func (l *locks) remove(m *amqp.Message) (lost bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	one := l.held[m]
	if one == nil {
		return false
	}
	delete(l.held, m)
	lost = one.held.Err() != nil
	one.lose()
	return lost
}

// messages returns the messages whose locks are being renewed.
func (l *locks) messages() []*amqp.Message {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Collect(maps.Keys(l.held))
}

// checkLost reports whether err means that the message's lock was lost and, if so, marks it as
// lost.
func (l *locks) checkLost(m *amqp.Message, err error) bool {
	var amqpErr *amqp.Error
	var link *amqp.LinkError
	if errors.As(err, &link) || !errors.As(err, &amqpErr) || amqpErr.Condition != messageLockLost {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if one := l.held[m]; one != nil {
		one.lose()
	}
	return true
}

// renewLoop renews the locks until stopCh is closed or the connection ends.
func (l *locks) renewLoop(stopCh <-chan struct{}) {
	defer l.end()
	defer l.report(nil)
	var r *managementLink
	defer func() { r.close() }()
	for {
		l.mu.Lock()
		every := l.every
		l.mu.Unlock()
		timer := time.NewTimer(every)
		select {
		case <-stopCh:
		case <-l.c.c.Done():
		case <-timer.C:
			var err error
			r, err = l.renew(r, l.due(every), every)
			l.report(err)
			continue
		}
		timer.Stop()
		return
	}
}

// report shows the result of the last renewal in the location's status.
func (l *locks) report(err error) {
	text := ""
	if err != nil {
		text = fmt.Sprintf("cannot renew message locks on queue %q, so slow deliveries are redelivered: %v", l.queue, err)
	}
	l.warn("locks of "+l.queue, text)
}

// due returns the locks that have been held for at least age.
func (l *locks) due(age time.Duration) (all []*lock) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, one := range l.held {
		if one.held.Err() == nil && time.Since(one.acquired) >= age {
			all = append(all, one)
		}
	}
	return all
}

// renew renews locks within a time limit. r is the management link to use, or nil to open a new
// one. It returns the link to use next time, or nil after a failure. Locks that were not renewed
// remain valid until the next attempt.
func (l *locks) renew(r *managementLink, due []*lock, within time.Duration) (*managementLink, error) {
	ctx, cancel := context.WithTimeout(l.life, within)
	defer cancel()
	for len(due) > 0 {
		if r == nil {
			var err error
			if r, err = l.c.openManagementLink(ctx, l.queue, l.link); err != nil {
				return nil, err
			}
		}
		n := min(len(due), maxLocksPerRequest)
		if err := renewAll(ctx, r, due[:n]); err != nil {
			r.close()
			return nil, err
		}
		due = due[n:]
	}
	return r, nil
}

// renewAll renews the locks in one request. The broker rejects the whole request if any lock is
// lost, in which case each lock is renewed separately.
func renewAll(ctx context.Context, r *managementLink, all []*lock) error {
	tokens := make([]amqp.UUID, len(all))
	for i, one := range all {
		tokens[i] = one.token
	}
	err := r.renewMessages(ctx, tokens)
	if !errors.Is(err, errLockLost) {
		return err
	}
	if len(all) == 1 {
		all[0].lose()
		return nil
	}
	for i := range all {
		if err := renewAll(ctx, r, all[i:i+1]); err != nil {
			return err
		}
	}
	return nil
}
