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
	recallLimit = time.Minute
	// maxRecalls bounds the items of a location that are being recalled.
	maxRecalls = 4096
)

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
	l.s.op(func() { l.say(recalled(l.name, m.GetKey(), err)) })
}

// recall brings an item back in the background, unless it is held or being recalled already.
func (l *pushed) recall(m *adapterpb.Recall) {
	key := m.GetKey()
	again, err := l.beginRecall(key)
	if again || err != nil {
		l.s.op(func() { l.say(recalled(l.name, key, err)) })
		return
	}
	if !l.s.spawn(func() { l.deliverRecalled(key) }) {
		l.endRecall(key) // the session has ended, and the runtime expects no answer
	}
}

func (l *pushed) beginRecall(key string) (again bool, err error) {
	if _, ok := l.src.(Recaller); !ok {
		return false, Permanent(errors.New("this adapter cannot bring items back: discard the suspended message, then submit the item again"))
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
		return false, Disconnected(fmt.Errorf("%d items are being brought back at this location: ask again later", maxRecalls))
	}
	l.recalls[key] = true
	return false, nil
}

func (l *pushed) endRecall(key string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.recalls, key)
}

// deliverRecalled finds the item at the source and delivers it. Recalled items have slots of
// their own, because in an ordered location items that wait for the recalled one may occupy all
// others.
//
// The recall must have ended when the runtime learns of its result, because the runtime may
// recall the same key again at once. After a success, hold ends the recall.
func (l *pushed) deliverRecalled(key string) {
	// Items can be recalled during a pause. When a pause begins, items that the runtime has not
	// taken are withdrawn, and the runtime recalls them again if necessary.
	accepting, _, stop := l.pausing.untilPause(l.s.accepting)
	defer stop()
	release, err := acquire(accepting, l.recallSlots)
	if err != nil {
		l.endRecall(key)
		l.say(recalled(l.name, key, err))
		return
	}
	defer release()
	d, err := l.find(key)
	if err != nil {
		l.endRecall(key)
	}
	l.say(recalled(l.name, key, err))
	if err != nil {
		return
	}
	if _, err := l.deliverOne(l.s.ctx, accepting, d); err != nil {
		l.log.Info("item that was brought back is not settled", "key", key, "error", errorText(err))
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
	err = l.call(l.s.ctx, "recall", recallLimit, func(ctx context.Context) (err error) {
		d, err = l.src.(Recaller).Recall(ctx, own)
		return err
	})
	switch {
	case err != nil:
		return d, err
	case d.Open == nil || d.Settle == nil:
		return d, Permanent(errors.New("the adapter brought an item back without Open or Settle"))
	case wireKey(d.Item.Key) != key:
		return d, Permanent(fmt.Errorf("the adapter brought back the item %q instead of %q", wireKey(d.Item.Key), key))
	}
	return d, nil
}

// sourceKey converts a key of the protocol back to the source's key. That is impossible for
// hashed keys.
func sourceKey(wire string) (string, error) {
	if strings.HasPrefix(wire, hashedKey) {
		return "", Permanent(fmt.Errorf("the item's key had more than %d bytes, and only its hash is known: the source cannot find the item", maxKeyBytes))
	}
	escaped, ok := strings.CutPrefix(wire, escapedKey)
	if !ok {
		return wire, nil
	}
	return unescape(escaped), nil
}
