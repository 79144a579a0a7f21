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
	// maxSharedBody keeps a large message from delaying the others, or taking them past the timeout.
	maxSharedBody = 64 << 10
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
	select {
	case err := <-own.doneCh:
		return err
	case g.turnCh <- struct{}{}:
	}
	if len(own.doneCh) == 0 {
		g.writeWaiting(write)
	}
	<-g.turnCh
	return <-own.doneCh
}

func (g *sharing) writeWaiting(write func(group ...*job) error) {
	group := make([]*job, len(g.waitingCh))
	for i := range group {
		group[i] = <-g.waitingCh
	}
	err := write(group...)
	if err != nil && len(group) > 1 && !errors.Is(err, database.ErrInDoubt) {
		err = errAlone
	}
	for _, j := range group {
		j.doneCh <- err
	}
}
