package sdk

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	recallTimeout = time.Minute
	// maxRecalls is the maximum number of concurrent recalls per location.
	maxRecalls = 4096
)

// recaller is the method that Recaller and RecallingQueue share.
type recaller interface {
	Recall(ctx context.Context, key string) (Delivery, error)
}

func recalled(location, key string, err error) *adapterpb.FromAdapter {
	return &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Recalled{Recalled: &adapterpb.Recalled{
		Location: location, Key: key, Error: wireError(err)}}}
}

// recall lists the source again, because a polled source keeps suspended items where they were.
func (l *polled) recall(m *adapterpb.Recall) {
	err := l.s.notDraining()
	if err == nil {
		l.poll()
	}
	l.s.op(func() { l.emit(recalled(l.name, m.GetKey(), err)) })
}

// recall fetches a suspended item in the background, unless it is already held or being recalled.
func (l *pushed) recall(m *adapterpb.Recall) {
	key := m.GetKey()
	inProgress, err := l.beginRecall(key)
	if inProgress || err != nil {
		l.s.op(func() { l.emit(recalled(l.name, key, err)) })
		return
	}
	if !l.s.spawn(func() { l.deliverRecalled(key) }) {
		l.endRecall(key) // the session has ended, and the runtime expects no answer
	}
}

func (l *pushed) beginRecall(key string) (inProgress bool, err error) {
	if l.recaller == nil {
		return false, Permanent(errors.New("this adapter cannot recall suspended items; discard the suspended message, then submit the item again"))
	}
	if err := l.s.notDraining(); err != nil {
		return false, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.held[key] != nil || l.recalls[key]:
		return true, nil
	case len(l.recalls) >= maxRecalls:
		return false, Disconnected(fmt.Errorf("this location is already recalling %d items; try again later", maxRecalls))
	}
	l.recalls[key] = true
	return false, nil
}

func (l *pushed) endRecall(key string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.recalls, key)
}

// deliverRecalled finds the item at the source and delivers it. Recalled items have their own
// slots, because in an ordered location the items queued behind the recalled one may occupy all
// the regular slots.
//
// The recall must be unregistered before the runtime sees its result, because the runtime may
// immediately recall the same key again. On success, hold unregisters it.
func (l *pushed) deliverRecalled(key string) {
	// Items can be recalled during a pause. When a pause begins, items that the runtime has not
	// taken are withdrawn, and the runtime recalls them again if necessary.
	accepting, _, stop := l.pausing.untilPause(l.s.accepting)
	defer stop()
	release, err := acquire(accepting, l.recallSlots)
	if err != nil {
		l.endRecall(key)
		l.emit(recalled(l.name, key, err))
		return
	}
	defer release()
	d, err := l.find(key)
	if err != nil {
		l.endRecall(key)
	}
	l.emit(recalled(l.name, key, err))
	if err != nil {
		return
	}
	if _, err := l.deliverOne(l.s.ctx, accepting, d); err != nil {
		l.log.Info("recalled item was not settled", "key", key, "error", errorText(err))
	}
}

// find calls Recall and checks the result.
func (l *pushed) find(key string) (d Delivery, err error) {
	l.s.begin()
	defer l.s.end()
	own, err := sourceKey(key)
	if err != nil {
		return d, err
	}
	err = l.call(l.s.ctx, "recall", recallTimeout, func(ctx context.Context) (err error) {
		d, err = l.recaller.Recall(ctx, own)
		return err
	})
	switch {
	case err != nil:
		return d, err
	case d.Open == nil || d.Settle == nil:
		return d, Permanent(errors.New("adapter bug: Recall returned a Delivery without Open or Settle"))
	case wireKey(d.Item.Key) != key:
		return d, Permanent(fmt.Errorf("adapter bug: Recall returned item %q instead of %q", wireKey(d.Item.Key), key))
	}
	return d, nil
}

// sourceKey reverses wireKey. It fails for hashed keys.
func sourceKey(wire string) (string, error) {
	if strings.HasPrefix(wire, hashedKey) {
		return "", Permanent(fmt.Errorf("cannot recall the item: its key is longer than %d bytes, so only its hash was stored", maxKeyBytes))
	}
	escaped, ok := strings.CutPrefix(wire, escapedKey)
	if !ok {
		return wire, nil
	}
	return unescape(escaped), nil
}
