package send

import (
	"context"
	"errors"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// maxShared is the maximum number of messages in a transaction.
	maxShared = 256
	// maxSharedBody keeps a large message from delaying the others.
	maxSharedBody = 64 << 10
	// maxSharedBytes keeps a transaction within the timeout on a slow line.
	maxSharedBytes = 1 << 20
)

// errAlone means that a shared transaction was rolled back.
var errAlone = errors.New("the message needs a transaction of its own")

// sharing writes the messages that arrive during one transaction in the next. One shared transaction
// runs at a time, so they cannot deadlock with each other.
type sharing struct {
	waitingCh chan *job
	// turnCh holds a token while a sender writes for the others.
	turnCh chan struct{}
}

func newSharing() *sharing {
	return &sharing{waitingCh: make(chan *job, maxShared), turnCh: make(chan struct{}, 1)}
}

// accepts excludes retries, so that a bad message fails only one group. g may be nil.
func (g *sharing) accepts(m *sdk.Message) bool {
	isFirst := !m.Attempted && !m.Redelivered
	return g != nil && isFirst && !m.WantsResponse() && m.Body().Size <= maxSharedBody
}

// join returns when a transaction with own has ended. Until then, another sender may read own's
// content, so only the port's timeout ends that wait.
func (g *sharing) join(ctx context.Context, own *job, write func(group ...*job) error) error {
	own.doneCh = make(chan error, 1)
	select {
	case g.waitingCh <- own:
	case <-ctx.Done():
		return ctx.Err()
	}
	for len(own.doneCh) == 0 {
		select {
		case err := <-own.doneCh:
			return err
		case g.turnCh <- struct{}{}:
			g.writeWaiting(own, write)
			<-g.turnCh
		}
	}
	return <-own.doneCh
}

func (g *sharing) writeWaiting(own *job, write func(group ...*job) error) {
	if len(own.doneCh) > 0 {
		return
	}
	var group []*job
	for size := int64(0); len(g.waitingCh) > 0 && len(group) < maxShared && size < maxSharedBytes; {
		j := <-g.waitingCh
		group = append(group, j)
		size += j.message.Body().Size
	}
	err := write(group...)
	wasAlone := len(group) == 1 && group[0] == own
	if err != nil && !wasAlone && !errors.Is(err, database.ErrInDoubt) {
		err = errAlone
	}
	for _, j := range group {
		j.doneCh <- err
	}
}
