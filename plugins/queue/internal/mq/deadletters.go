package mq

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// browserIdle is how long an idle browser stays open so that the next search can reuse it.
	// During that time the dead letters it holds are hidden from other consumers.
	browserIdle = 5 * time.Second
	// maxIndexed is the maximum size of the dead-letter index. Each entry takes about 400 bytes.
	maxIndexed = 100_000
	// renewAfter is the delivery count at which a dead letter is replaced by a fresh copy. A
	// search counts as a delivery of every dead letter it passes, and brokers drop messages at a
	// delivery limit (20 by default for RabbitMQ 4 quorum queues).
	renewAfter = 2
)

// headerDeadLocation names the location that suspended a message. Locations that share a
// dead-letter queue can each suspend their own copy of one message.
const headerDeadLocation = headerDead + "Location"

// deadLetterID is the same only for copies of one dead letter. The key is not enough: keys from
// earlier versions have no digest, and locations can share the queue.
type deadLetterID struct {
	key string
	// digest is zero in a search that accepts any dead letter with the key.
	digest digest
}

func idOf(dead *Message) deadLetterID {
	return deadLetterID{cmp.Or(dead.Key, Text(dead.Headers[headerDeadKey])), digestOf(dead)}
}

// deadLetterIndex finds dead letters by the key of the original message. A queue can only be
// read from the front, so a search holds all messages ahead of the one it wants, unacknowledged,
// and indexes them without their content. Consecutive searches read the queue only once. A
// [Scanner] holds nothing, so its index never expires.
type deadLetterIndex struct {
	source *Source
	// token is held during a search.
	token    chan struct{}
	capacity int // maximum number of entries

	// Guarded by token:
	browser Browser
	at      map[deadLetterID]*Message // held dead letters, without headers and body
	first   map[string]deadLetterID   // the first of them with each key
	foreign int                       // held messages that other programs put in the queue
	// partial means that a Scanner has passed dead letters that are not in the index.
	partial bool

	mu   sync.Mutex
	idle *time.Timer
}

// Recall implements sdk.Recaller.
func (s *Source) Recall(ctx context.Context, key string) (sdk.Delivery, error) {
	if log, ok := s.broker.(Log); ok {
		return s.recallFromLog(ctx, log, key)
	}
	if store, keeps := s.broker.(Store); keeps {
		return s.recallStored(ctx, store, key)
	}
	if s.cfg.DeadLetters == "" {
		return sdk.Delivery{}, sdk.Permanent(errors.New("cannot resume the message because the location has no dead_letter_queue"))
	}
	m, err := s.deadLetters.find(ctx, key)
	if m == nil && err == nil {
		// Another node may be holding the dead letters for its own search.
		if err = sleep(ctx, browserIdle+time.Second); err == nil {
			m, err = s.deadLetters.find(ctx, key)
		}
	}
	switch {
	case err != nil:
		return sdk.Delivery{}, sdk.Disconnected(fmt.Errorf("find dead letter for message %s: %w", key, err))
	case m == nil:
		return sdk.Delivery{}, sdk.Gone(fmt.Errorf("message %s is no longer in queue %q", key, s.cfg.DeadLetters))
	}
	return s.resumed(idOf(m), s.decoded(restore(m))), nil
}

// resumed returns the delivery of a dead letter's original message.
func (s *Source) resumed(id deadLetterID, m *Message) sdk.Delivery {
	return sdk.Delivery{
		Item: itemOf(id.key, m), Open: m.open,
		Settle: func(ctx context.Context, v sdk.Verdict) error {
			if v != sdk.Delivered {
				return nil // the dead letter stays in its queue
			}
			return s.deadLetters.remove(ctx, id)
		},
	}
}

// recallStored rereads a message that the broker has retained. The message needs no further
// acknowledgment.
func (s *Source) recallStored(ctx context.Context, store Store, key string) (sdk.Delivery, error) {
	place, ok := strings.CutPrefix(key, keyPlace)
	if !ok {
		return sdk.Delivery{}, sdk.Permanent(fmt.Errorf("key %q is not valid for this kind of broker", key))
	}
	fetching, cancel := context.WithTimeout(ctx, s.cfg.Timeout)
	defer cancel()
	m, err := store.Fetch(fetching, place)
	if copies, ok := store.(DeadLetterStore); ok && m == nil && err == nil && s.cfg.DeadLetters != "" {
		if m, err = copies.FetchDeadLetter(ctx, s.cfg.DeadLetters, headerDeadKey, key); m != nil {
			m = restore(m)
		}
	}
	switch {
	case err != nil:
		return sdk.Delivery{}, sdk.Disconnected(err)
	case m == nil:
		return sdk.Delivery{}, sdk.Gone(fmt.Errorf("the broker no longer has message %s", place))
	}
	return sdk.Delivery{
		Item: itemOf(key, m), Open: m.open,
		Settle: func(context.Context, sdk.Verdict) error { return nil },
	}, nil
}

func sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// find returns the dead letter for key, or nil if there is none.
func (g *deadLetterIndex) find(ctx context.Context, key string) (*Message, error) {
	release, err := g.acquire(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	id, held := g.first[key]
	if !held {
		id = deadLetterID{key: key}
	}
	return g.search(ctx, id)
}

// remove deletes a dead letter. It returns nil if the dead letter does not exist.
func (g *deadLetterIndex) remove(ctx context.Context, id deadLetterID) error {
	release, err := g.acquire(ctx)
	if err != nil {
		return err
	}
	defer release()
	m := g.at[id]
	if m == nil {
		if m, err = g.search(ctx, id); m == nil || err != nil {
			return err
		}
	}
	if err := g.browser.Accept(ctx, m); err != nil {
		g.abandon()
		return fmt.Errorf("delete dead letter for message %s: %w", id.key, err)
	}
	g.forget(id)
	return nil
}

func (g *deadLetterIndex) forget(id deadLetterID) {
	delete(g.at, id)
	if g.first[id.key] == id {
		delete(g.first, id.key)
	}
}

// acquire takes the token and opens the browser if necessary.
func (g *deadLetterIndex) acquire(ctx context.Context) (release func(), err error) {
	select {
	case g.token <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	g.setIdleTimer(nil)
	if err := g.open(ctx); err != nil {
		<-g.token
		return nil, err
	}
	return func() {
		if g.holds() {
			g.setIdleTimer(time.AfterFunc(browserIdle, g.close))
		}
		<-g.token
	}, nil
}

// open opens the browser, unless the current one is still valid.
func (g *deadLetterIndex) open(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, g.source.cfg.Timeout)
	defer cancel()
	if scanner, ok := g.browser.(Scanner); ok {
		if err := scanner.Refresh(ctx); err != nil {
			return err
		}
	}
	if g.browser != nil {
		select {
		case <-g.browser.Lost():
			g.closeBrowser()
		default:
			return nil
		}
	}
	browser, err := g.source.broker.Shelf(ctx, g.source.cfg.DeadLetters)
	if err != nil {
		return err
	}
	g.browser, g.foreign, g.partial = browser, 0, false
	g.at, g.first = map[deadLetterID]*Message{}, map[string]deadLetterID{}
	return nil
}

// holds reports whether the browser hides the messages that it has returned.
func (g *deadLetterIndex) holds() bool {
	_, scans := g.browser.(Scanner)
	return g.browser != nil && !scans
}

// abandon releases the held messages after an error. A Scanner continues where it stopped.
func (g *deadLetterIndex) abandon() {
	if g.holds() {
		g.closeBrowser()
	}
}

// setIdleTimer replaces the timer that closes an idle browser.
func (g *deadLetterIndex) setIdleTimer(next *time.Timer) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.idle != nil {
		g.idle.Stop()
	}
	g.idle = next
}

// search returns a dead letter from the index, or else continues from where the previous search
// stopped.
func (g *deadLetterIndex) search(ctx context.Context, want deadLetterID) (*Message, error) {
	if m, err := g.revisit(ctx, want); m != nil || err != nil {
		return m, err
	}
	skipped := g.partial
	m, err := g.advance(ctx, want)
	if m != nil || err != nil || !skipped {
		return m, err
	}
	g.closeBrowser() // start again from the front
	if err := g.open(ctx); err != nil {
		return nil, err
	}
	return g.advance(ctx, want)
}

// revisit reads an indexed dead letter again, or requeues it so that advance finds it.
func (g *deadLetterIndex) revisit(ctx context.Context, id deadLetterID) (*Message, error) {
	indexed := g.at[id]
	if indexed == nil {
		return nil, nil
	}
	if scanner, ok := g.browser.(Scanner); ok {
		m, err := scanner.Reread(ctx, indexed)
		if m == nil && err == nil {
			g.forget(id)
		}
		return m, err
	}
	g.forget(id)
	err := g.browser.Return(ctx, indexed)
	if err != nil {
		g.abandon()
	}
	return nil, err
}

// advance indexes messages until it reaches the wanted one or the end of the queue.
func (g *deadLetterIndex) advance(ctx context.Context, want deadLetterID) (*Message, error) {
	for {
		m, err := g.browser.Next(ctx)
		if m == nil && err == nil {
			return nil, nil
		}
		var found deadLetterID
		if err == nil {
			found, err = g.add(ctx, m)
		}
		if err != nil {
			g.abandon()
			return nil, err
		}
		if found.key != "" && (found == want || want == deadLetterID{key: found.key}) {
			return m, nil
		}
	}
}

// add indexes a message. The ID has no key if the message is foreign or was deleted as a copy.
func (g *deadLetterIndex) add(ctx context.Context, m *Message) (deadLetterID, error) {
	id, full := idOf(m), len(g.at)+g.foreign >= g.capacity
	switch holds := g.holds(); {
	case !holds && id.key == "":
	case !holds && (full || g.at[id] != nil): // a copy may belong to another location
		g.partial = true
	case holds && id.key != "" && g.hasCopy(ctx, id, m):
		return deadLetterID{}, g.browser.Accept(ctx, m)
	case full:
		return id, fmt.Errorf("queue %q has more than %d messages ahead of this one; remove some of them", g.source.cfg.DeadLetters, g.capacity)
	case id.key == "":
		g.foreign++ // it is requeued when the browser closes
	default:
		g.at[id] = &Message{Raw: m.Raw, Number: m.Number}
		if _, ok := g.first[id.key]; !ok {
			g.first[id.key] = id
		}
	}
	return id, nil
}

// hasCopy reports whether a dead letter can be deleted because the queue has a copy. The copy is
// either left over from a crash, or created here because the delivery count has reached
// renewAfter.
func (g *deadLetterIndex) hasCopy(ctx context.Context, id deadLetterID, m *Message) bool {
	if was := g.at[id]; was != nil {
		return was.Number == 0 || was.Number != m.Number
	}
	return m.Deliveries >= renewAfter && g.copyToEnd(ctx, m)
}

// copyToEnd publishes a copy of a dead letter to the end of its queue and reports whether the
// broker confirmed it. If not, the search continues with the original.
func (g *deadLetterIndex) copyToEnd(ctx context.Context, m *Message) bool {
	ctx, cancel := context.WithTimeout(ctx, g.source.cfg.Timeout)
	defer cancel()
	copied := *m
	copied.ID = uuid.NewString() // a broker that detects duplicates would confirm the old ID and drop the copy
	copied.Headers = maps.Clone(m.Headers)
	maps.DeleteFunc(copied.Headers, func(name string, _ any) bool { return countsDeliveries(name) })
	err := g.source.deadLetterOut.publish(ctx, &copied)
	if err != nil {
		g.source.env.Log.Warn("cannot renew dead letter; it will be lost when it reaches the queue's delivery limit",
			"key", Text(m.Headers[headerDeadKey]), "deliveries", m.Deliveries, "error", err)
	}
	return err == nil
}

// closeBrowser closes the browser, which requeues all dead letters.
func (g *deadLetterIndex) closeBrowser() {
	if g.browser != nil {
		g.browser.Close()
	}
	g.browser, g.at, g.first = nil, nil, nil
}

// close waits for any running search, then closes the browser.
func (g *deadLetterIndex) close() {
	g.token <- struct{}{}
	defer func() { <-g.token }()
	g.setIdleTimer(nil)
	g.closeBrowser()
}
