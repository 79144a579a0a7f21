package mq

import (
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
	// shelfIdle is how long a search stays open, so that the next search can continue. Other
	// consumers do not see the dead letters meanwhile.
	shelfIdle = 5 * time.Second
	// maxGraves bounds the dead letters in the index; each needs about 200 bytes.
	maxGraves = 100_000
	// renewAfter is the number of deliveries after which a dead letter is replaced by a copy. Each
	// search counts as a delivery of all dead letters that it passes, and brokers drop a message after
	// a number of deliveries: quorum queues of RabbitMQ 4 after 20, unless configured otherwise.
	renewAfter = 2
)

// graves finds dead letters by the key of the original message. A queue can only be read from its
// front, so a search takes out all messages before the wanted dead letter, and indexes them without
// their content. Consecutive searches read the queue once.
type graves struct {
	source *Source
	// token is held during a search.
	token chan struct{}

	// These fields require the token:
	shelf Shelf
	at    map[string]*Message // taken out, by key; without headers and body

	mu   sync.Mutex
	idle *time.Timer
}

// Recall implements sdk.Recaller.
func (s *Source) Recall(ctx context.Context, key string) (sdk.Delivery, error) {
	if store, keeps := s.broker.(Store); keeps {
		return s.recallStored(ctx, store, key)
	}
	if s.cfg.DeadLetters == "" {
		return sdk.Delivery{}, sdk.Permanent(errors.New("the location has no dead_letter_queue that suspended messages could be brought back from"))
	}
	m, err := s.graves.find(ctx, key)
	if m == nil && err == nil {
		// Another node may have taken the dead letters out for a search of its own.
		if err = sleep(ctx, shelfIdle+time.Second); err == nil {
			m, err = s.graves.find(ctx, key)
		}
	}
	switch {
	case err != nil:
		return sdk.Delivery{}, sdk.Disconnected(fmt.Errorf("look for the dead letter of message %s: %w", key, err))
	case m == nil:
		return sdk.Delivery{}, sdk.Gone(fmt.Errorf("message %s is not in queue %q any more", key, s.cfg.DeadLetters))
	}
	m = revived(m)
	return sdk.Delivery{
		Item: itemOf(key, m), Open: m.open,
		Settle: func(ctx context.Context, v sdk.Verdict) error {
			if v != sdk.Delivered {
				return nil // it lies where it lay
			}
			return s.graves.remove(ctx, key)
		},
	}, nil
}

// recallStored reads a message again that the broker has kept. The message needs no further
// acknowledgement.
func (s *Source) recallStored(ctx context.Context, store Store, key string) (sdk.Delivery, error) {
	place, ok := strings.CutPrefix(key, keyPlace)
	if !ok {
		return sdk.Delivery{}, sdk.Permanent(fmt.Errorf("key %q is not one of this broker's", key))
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Timeout)
	defer cancel()
	m, err := store.Fetch(ctx, place)
	switch {
	case err != nil:
		return sdk.Delivery{}, sdk.Disconnected(err)
	case m == nil:
		return sdk.Delivery{}, sdk.Gone(fmt.Errorf("message %s is not stored any more", place))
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

// find returns the dead letter of a key, nil if there is none.
func (g *graves) find(ctx context.Context, key string) (*Message, error) {
	release, err := g.acquire(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	return g.look(ctx, key)
}

// remove deletes a dead letter. It returns nil if the dead letter does not exist.
func (g *graves) remove(ctx context.Context, key string) error {
	release, err := g.acquire(ctx)
	if err != nil {
		return err
	}
	defer release()
	if g.at[key] == nil {
		if m, err := g.look(ctx, key); m == nil || err != nil {
			return err
		}
	}
	err = g.shelf.Accept(ctx, g.at[key])
	if err != nil {
		g.shut()
		return fmt.Errorf("delete the dead letter of message %s: %w", key, err)
	}
	delete(g.at, key)
	return nil
}

// acquire takes the token, with the shelf open.
func (g *graves) acquire(ctx context.Context) (release func(), err error) {
	select {
	case g.token <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	g.rest(nil)
	if g.shelf != nil {
		select {
		case <-g.shelf.Lost():
			g.shut()
		default:
		}
	}
	if g.shelf == nil {
		opening, cancel := context.WithTimeout(ctx, g.source.cfg.Timeout)
		defer cancel()
		if g.shelf, err = g.source.broker.Shelf(opening, g.source.cfg.DeadLetters); err != nil {
			g.shelf = nil
			<-g.token
			return nil, err
		}
		g.at = map[string]*Message{}
	}
	return func() {
		if g.shelf != nil {
			g.rest(time.AfterFunc(shelfIdle, g.close))
		}
		<-g.token
	}, nil
}

// rest replaces the timer that ends an idle search.
func (g *graves) rest(next *time.Timer) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.idle != nil {
		g.idle.Stop()
	}
	g.idle = next
}

// look searches from where the last search has ended.
func (g *graves) look(ctx context.Context, key string) (*Message, error) {
	if m := g.at[key]; m != nil {
		delete(g.at, key)
		if err := g.shelf.Return(ctx, m); err != nil {
			g.shut()
			return nil, err
		}
	}
	for {
		m, err := g.shelf.Next(ctx)
		if m == nil || err != nil {
			if err != nil {
				g.shut()
			}
			return nil, err
		}
		found := Text(m.Headers[headerDeadKey])
		if found != "" && g.hasCopy(ctx, found, m) {
			if err := g.shelf.Accept(ctx, m); err != nil {
				g.shut()
				return nil, err
			}
			continue
		}
		if found == "" {
			found = "?" + fmt.Sprint(len(g.at)) // not ours: it goes back when the shelf is closed
		}
		if len(g.at) >= maxGraves {
			g.shut()
			return nil, fmt.Errorf("queue %q has more than %d messages before this one: remove some", g.source.cfg.DeadLetters, maxGraves)
		}
		g.at[found] = &Message{Raw: m.Raw, Number: m.Number}
		if found == key {
			return m, nil
		}
	}
}

// hasCopy reports whether a dead letter can be deleted because the queue has a copy: one that a crash
// has left, or one that is made now because the dead letter was delivered often.
func (g *graves) hasCopy(ctx context.Context, key string, m *Message) bool {
	if was := g.at[key]; was != nil {
		return was.Number == 0 || was.Number != m.Number
	}
	return m.Deliveries >= renewAfter && g.copyToEnd(ctx, m)
}

// copyToEnd sends a copy of a dead letter to the end of its queue, and reports whether the broker has
// confirmed the copy. If not, the search goes on with the dead letter itself.
func (g *graves) copyToEnd(ctx context.Context, m *Message) bool {
	ctx, cancel := context.WithTimeout(ctx, g.source.cfg.Timeout)
	defer cancel()
	copied := *m
	copied.ID = uuid.NewString() // a broker that detects duplicates would confirm the old ID and drop the copy
	copied.Headers = maps.Clone(m.Headers)
	maps.DeleteFunc(copied.Headers, func(name string, _ any) bool { return countsDeliveries(name) })
	err := g.source.letters.publish(ctx, &copied)
	if err != nil {
		g.source.env.Log.Warn("a dead letter cannot be renewed, and is lost when it reaches its queue's limit of deliveries",
			"key", Text(m.Headers[headerDeadKey]), "deliveries", m.Deliveries, "error", err)
	}
	return err == nil
}

// shut ends the search; all dead letters are in their queue again.
func (g *graves) shut() {
	if g.shelf != nil {
		g.shelf.Close()
	}
	g.shelf, g.at = nil, nil
}

// close ends an idle search.
func (g *graves) close() {
	g.token <- struct{}{}
	defer func() { <-g.token }()
	g.rest(nil)
	g.shut()
}
