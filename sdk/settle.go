package sdk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func readFailed(t *adapterpb.Take, err error) *adapterpb.FromAdapter {
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_ReadFailed{ReadFailed: &adapterpb.ReadFailed{
		Location: t.GetLocation(), Key: t.GetKey(), Error: wireError(err)}}}
}

func contentRead(c *adapterpb.Content) *adapterpb.FromAdapter {
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Content{Content: c}}
}

func settled(location, key string, err error) *adapterpb.FromAdapter {
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Settled{Settled: &adapterpb.Settled{
		Location: location, Key: key, Error: wireError(err)}}}
}

// take reads an item in the background. If the item is already being read, that read answers
// both requests.
func (l *polled) take(t *adapterpb.Take) {
	it, inProgress, err := l.startReading(t.GetKey())
	if inProgress {
		return
	}
	l.s.op(func() {
		if err != nil {
			l.emit(readFailed(t, err))
			return
		}
		c, err := l.readItem(t, it)
		l.endReading(t.GetKey(), Digest(c.GetDigest()), err)
		if err != nil {
			l.emit(readFailed(t, l.preserveOrder(t.GetKey(), err)))
			return
		}
		l.emit(contentRead(c))
	})
}

// preserveOrder turns a Gone error into Busy until an ordered location has been listed again. The
// item may only have changed, and the items behind it must not overtake its new version.
func (l *polled) preserveOrder(key string, err error) error {
	if !l.inOrder || !IsGone(err) {
		return err
	}
	if l.pausing.isPaused() {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.items[key]
	if e == nil {
		return err
	}
	if e.item.Mutable {
		// A mutable item loses its position. If it waited for a listing, a frequently edited item
		// could change again before every read.
		return err
	}
	relisted := e.goneIn != 0 && l.lastListing > e.goneIn
	if relisted {
		return err
	}
	if e.goneIn == 0 {
		e.goneIn = l.listingsStarted
		l.poll()
	}
	return Busy(err)
}

func (l *polled) startReading(key string) (it Item, inProgress bool, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.items[key]
	switch {
	case e == nil:
		return it, false, l.unknownLocked(key)
	case e.held:
		return it, false, Disconnected(fmt.Errorf("item %q may still be growing", key))
	case e.item.Unopened:
		return it, false, Busy(fmt.Errorf("item %q has not been unpacked yet", key))
	case e.reading:
		return it, true, nil
	}
	e.reading = true
	l.active++
	return e.item, false, nil
}

// unknownLocked returns the error for an unknown key. Gone makes the runtime drop the item, so it
// is returned only if a full listing has shown that the item is missing.
func (l *polled) unknownLocked(key string) error {
	if l.lastFullListing == 0 {
		return Disconnected(fmt.Errorf("item %q: the source has not been listed yet", key))
	}
	if l.truncated {
		return Disconnected(fmt.Errorf("item %q is not in the latest listing, which is incomplete", key))
	}
	return Gone(fmt.Errorf("item %q is not in the latest listing", key))
}

func (l *polled) readItem(t *adapterpb.Take, it Item) (c *adapterpb.Content, err error) {
	release, err := l.slot(l.s.accepting)
	if err != nil {
		return nil, err
	}
	defer release()
	err = l.inGate(l.s.ctx, func(ctx context.Context) (err error) {
		c, err = l.read(ctx, newReadRequest(t, it), func(ctx context.Context) (*Content, error) { return l.src.Open(ctx, it) })
		return err
	})
	return c, err
}

func (l *polled) endReading(key string, digest Digest, err error) {
	l.mu.Lock()
	if e := l.items[key]; e != nil {
		e.reading = false
		if err == nil {
			e.taken = time.Now()
			e.digest = digest
		}
	}
	l.mu.Unlock()
	l.endActive()
	if IsDisconnected(err) && l.s.accepting.Err() == nil {
		select {
		case l.sourceErrCh <- err:
		default:
		}
	}
}

// endActive marks the end of a read or settle.
func (l *polled) endActive() {
	l.mu.Lock()
	l.active--
	l.mu.Unlock()
	if l.batch != nil {
		notify(l.batch.kickCh)
	}
}

// settle settles an item in the background. If the item is already being settled, that operation
// answers both requests.
func (l *polled) settle(m *adapterpb.Settle) {
	inProgress, err := l.startSettling(m.GetKey())
	if inProgress {
		return
	}
	l.s.op(func() {
		if err == nil {
			err = l.settleItem(m)
		}
		if l.s.ctx.Err() != nil {
			return
		}
		l.noteSettle(m.GetKey(), nil)
		l.answerSettle(m.GetKey(), err)
	})
}

func (l *polled) startSettling(key string) (inProgress bool, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.items[key]
	switch {
	case e == nil:
		return false, l.unknownLocked(key)
	case e.settling:
		return true, nil
	}
	e.settling = true
	l.active++
	return false, nil
}

// answerSettle sends the result, and forgets an item that has left its source.
func (l *polled) answerSettle(key string, err error) {
	stillListed := errors.Is(err, ErrStillListed)
	if stillListed {
		err = nil
	}
	l.listingMu.Lock()
	defer l.listingMu.Unlock()
	l.mu.Lock()
	ambiguous := false
	if e := l.items[key]; e != nil {
		e.settling = false
		// If an unanswered attempt took effect, the retry may have settled a new, identical item.
		ambiguous = e.unanswered && err == nil
		done := err == nil || IsGone(err)
		if done && !e.item.Kept {
			delete(l.items, key)
			if err == nil {
				l.removed[key] = removedItem{e.item.Version, time.Now()}
			}
			if l.settled != nil {
				// The listing in progress may have seen the item, and must not offer it again.
				l.settled[key] = true
			}
		}
	}
	l.mu.Unlock()
	answer := settled(l.name, key, err)
	answer.GetSettled().StillListed = stillListed
	answer.GetSettled().Ambiguous = ambiguous
	l.emit(answer)
}

// settleItem retries until the source confirms the settle or the item no longer exists. During a
// drain it leaves the item to the next owner. The caller must have counted the item as active.
func (l *polled) settleItem(m *adapterpb.Settle) error {
	key := m.GetKey()
	if sdkVerdict(m.GetVerdict()) != Delivered {
		l.endActive()
		return nil // a polled source simply keeps an item that is not delivered
	}
	var retry backoff
	for {
		it, _ := l.current(key)
		if it.Kept { // the user has chosen to leave delivered items at the source
			l.endActive()
			return nil
		}
		it.Digest = cmp.Or(Digest(m.GetDigest()), it.Digest) // older runtimes send none
		flushed, err := l.settleOnce(it)
		l.endActive()
		if flushed != nil {
			err = l.awaitFlush(flushed)
		}
		switch {
		case err == nil, errors.Is(err, ErrStillListed):
			return err // the source has confirmed the settle
		case IsGone(err):
			return err // the delivered version no longer exists
		case IsBusy(err):
			return err // the runtime retries after the next listing
		case l.s.ctx.Err() != nil:
			return err // the location is closing
		}
		l.log.Warn("settle failed", "key", key, "error", errorText(err))
		l.noteSettle(key, err)
		if it.Mutable && IsUnanswered(err) {
			l.mu.Lock()
			l.items[key].unanswered = true
			l.mu.Unlock()
		}
		if flushed != nil {
			// The failed Flush may have deleted the item anyway. If it did not, the retry needs
			// an Item.Handle from a new listing.
			if l.awaitListing(key) != nil {
				return err
			}
			if _, listed := l.current(key); !listed {
				return nil
			}
		} else if sleep(l.s.accepting, max(retry.next(), RetryAfter(err))) != nil {
			return err // on drain, the next owner tries again
		}
		l.mu.Lock()
		l.active++
		l.mu.Unlock()
	}
}

// current returns the item from the latest listing.
func (l *polled) current(key string) (it Item, listed bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.items[key] // not nil, because the item is being settled
	it = e.item
	it.Digest = e.digest
	return it, e.listed
}

// settleOnce makes one attempt. For a Batcher, success counts only after the next Flush, whose
// result is sent on flushed.
func (l *polled) settleOnce(it Item) (flushed <-chan error, err error) {
	release, err := l.slot(l.s.ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	err = l.inGate(l.s.ctx, func(ctx context.Context) error {
		err := l.call(ctx, "settle", settleTimeout, func(ctx context.Context) error {
			return l.src.Settle(ctx, it)
		})
		if err == nil && l.batch != nil {
			// Register while holding the gate, so that an earlier Flush cannot count for this
			// settle.
			flushed = l.batch.add()
		}
		return err
	})
	return flushed, err
}

func (l *polled) awaitFlush(flushed <-chan error) error {
	select {
	case err := <-flushed:
		return err
	case <-l.s.ctx.Done():
		return context.Cause(l.s.ctx)
	}
}

// awaitListing requests a listing, and waits for a successful one that began after this call. A
// truncated listing counts if it contains the item, because the server may truncate every listing
// until this item has been removed.
func (l *polled) awaitListing(key string) error {
	l.mu.Lock()
	after := l.listingsStarted
	l.awaiting++
	l.mu.Unlock()
	defer func() {
		l.mu.Lock()
		l.awaiting--
		l.mu.Unlock()
	}()
	for {
		l.mu.Lock()
		relisted := l.lastFullListing > after
		if !relisted && l.lastListing > after { // only truncated listings since the call
			relisted = l.items[key].listed
		}
		next := l.listedCh
		l.mu.Unlock()
		if relisted {
			return nil
		}
		if !l.failing() {
			l.poll()
		}
		select {
		case <-next:
		case <-l.s.accepting.Done():
			return context.Cause(l.s.accepting)
		}
	}
}

// isAwaited reports whether a settle waits for a listing.
func (l *polled) isAwaited() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.awaiting > 0
}
