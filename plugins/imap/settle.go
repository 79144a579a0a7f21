package main

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/emersion/go-imap/v2"

	"github.com/fairlead-io/fairlead/sdk"
)

// overdueAfter is how long a settlement waits behind reads. At a slow server, waiting for all of them
// would exceed its timeout.
const overdueAfter = 2 * time.Second

// settlement is a call of Settle.
type settlement struct {
	ref
	since time.Time
	// stopWaiting ends the call's wait for the connection.
	stopWaiting context.CancelFunc
	// resultCh has room for the only result.
	resultCh chan error
}

// settleQueue holds the calls that wait for the connection and may share commands.
type settleQueue struct {
	mu      sync.Mutex
	waiting []*settlement
}

func (q *settleQueue) add(w *settlement) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = append(q.waiting, w)
}

// overdue returns the oldest settlement if it should go before the next read, and otherwise nil.
func (q *settleQueue) overdue() *settlement {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 || time.Since(q.waiting[0].since) < overdueAfter {
		return nil
	}
	return q.waiting[0]
}

// take removes a batch of at most limit emails of one mailbox, which starts with first. If first has
// been in a batch before, it stays alone.
func (q *settleQueue) take(first *settlement, limit int) []*settlement {
	q.mu.Lock()
	defer q.mu.Unlock()
	batch := []*settlement{first}
	if !slices.Contains(q.waiting, first) {
		return batch
	}
	var rest []*settlement
	for _, w := range q.waiting {
		switch {
		case w == first:
		case len(batch) < limit && w.mailbox == first.mailbox:
			batch = append(batch, w)
		default:
			rest = append(rest, w)
		}
	}
	q.waiting = rest
	return batch
}

// Settle checks that the email still exists, then marks, moves or deletes it. The call that gets the
// connection does the same for those that wait, because a server may rescan the mailbox after each change.
func (s *source) Settle(ctx context.Context, item sdk.Item) error {
	waitCtx, stopWaiting := context.WithCancel(ctx)
	defer stopWaiting()
	own := &settlement{ref: item.Handle.(ref), since: time.Now(), stopWaiting: stopWaiting, resultCh: make(chan error, 1)}
	s.settles.add(own)
	if err := s.acquire(waitCtx); err == nil {
		for len(own.resultCh) == 0 { // twice if the server refuses the batch
			s.settleBatch(ctx, s.settles.take(own, s.batchLimit()))
		}
		s.free()
	}
	select {
	case err := <-own.resultCh:
		return err
	default:
		s.settles.take(own, 1)
		return context.Cause(ctx)
	}
}

// settleOverdue is for a read that has just got the connection.
func (s *source) settleOverdue(ctx context.Context) {
	for ctx.Err() == nil {
		sdk.Progressed(ctx)
		w := s.settles.overdue()
		if w == nil {
			return
		}
		s.settleBatch(ctx, s.settles.take(w, s.batchLimit()))
	}
}

// batchLimit is 1 if settling may need COPY, because a crash after it would duplicate the whole batch.
func (s *source) batchLimit() int {
	canMove := s.session != nil && s.session.moves
	if s.props.CopyTo != "" || s.props.AfterDelivery == afterMove && !canMove {
		return 1
	}
	return fetchMax
}

// settleBatch gives each call its result. A refusal may be about a single email, so in that case it
// leaves each call to try alone. The caller must hold the connection.
func (s *source) settleBatch(ctx context.Context, batch []*settlement) {
	var present []ref
	var refused bool
	err := s.attempt(ctx, func(se *session) error {
		err := se.open(s.props, batch[0].mailbox)
		if err != nil {
			return err
		}
		present, err = se.present(batch)
		if err == nil && len(present) > 0 {
			err = s.afterDelivery(se, present)
		}
		refused = isServerReply(err) && !isOverload(err) && !isLostLogin(err)
		return err
	})
	if refused && len(batch) > 1 {
		return
	}
	if err == nil {
		err = s.progress.add(ctx, present)
	}
	for _, w := range batch {
		result := err
		if err == nil {
			delete(s.copied, w.ref)
			if !slices.Contains(present, w.ref) {
				result = s.gone(w.ref)
			}
		}
		w.resultCh <- result
		w.stopWaiting()
	}
}

// present returns the emails of a batch that the selected mailbox still has, under the same UIDVALIDITY.
func (se *session) present(batch []*settlement) ([]ref, error) {
	var asked imap.UIDSet
	for _, w := range batch {
		if w.validity == se.validity {
			asked.AddNum(w.uid)
		}
	}
	if len(asked) == 0 {
		return nil, nil
	}
	mails, err := se.client.Fetch(asked, &imap.FetchOptions{UID: true, Flags: true}).Collect()
	var present []ref
	for _, m := range mails {
		if asked.Contains(m.UID) {
			present = append(present, ref{se.mailbox, se.validity, m.UID})
		}
	}
	return present, err
}

// afterDelivery applies copy_to and after_delivery to emails of the selected mailbox.
func (s *source) afterDelivery(se *session, refs []ref) error {
	var uids []imap.UID
	for _, r := range refs {
		uids = append(uids, r.uid)
	}
	if s.props.CopyTo != "" {
		if err := s.copy(se, uids, s.props.CopyTo); err != nil {
			return fmt.Errorf("copy email to mailbox %s: %w", s.props.CopyTo, err)
		}
	}
	switch s.props.AfterDelivery {
	case afterMark:
		return se.flag(uids, imap.FlagSeen)
	case afterDelete:
		return se.confirmRemoval(uids, func() error { return s.remove(se, uids) })
	case afterMove:
		if err := se.confirmRemoval(uids, func() error { return s.move(se, uids) }); err != nil {
			return fmt.Errorf("move email to mailbox %s: %w", s.props.MoveTo, err)
		}
	}
	return nil
}
