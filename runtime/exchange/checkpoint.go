package exchange

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/commit"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// checkpointSerial orders the checkpoints of this process. It is global because an incarnation
// outlives its receivers and exchanges.
var checkpointSerial atomic.Uint64

// checkpointStore loads and saves a location's position in its source for the adapter.
type checkpointStore struct {
	record, incarnation string
	shared              bool
	replica             func(record string) []byte
	committer           *commit.Committer
	log                 *slog.Logger
	// setting maps the IDs of SetPosition requests to channels with capacity 1.
	setting sync.Map

	mu sync.Mutex
	// saved is the latest checkpoint that this receiver has committed. The replica may lag behind it.
	saved *pb.Checkpoint
}

// answer returns the task that answers a handler's request. Call it in the order of the requests.
func (c *checkpointStore) answer(link Link, m *adapterpb.Checkpoint) func(context.Context) {
	serial := checkpointSerial.Add(1)
	return func(ctx context.Context) {
		answer := &adapterpb.Checkpointed{Location: m.GetLocation(), Id: m.GetId()}
		err := c.checkSupport()
		switch {
		case err != nil:
		case m.GetSave():
			err = c.save(ctx, &pb.Checkpoint{Data: m.GetData(), Position: m.GetPosition(), Incarnation: c.incarnation, Serial: serial})
		default:
			answer.Data = c.load()
			answer.Upgraded = true // otherwise an adapter would use its former keys
		}
		if err != nil {
			answer.Error = &adapterpb.Error{Kind: adapterpb.Error_RETRYABLE, Text: err.Error()}
		}
		err = link.Send(ctx, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Checkpointed{Checkpointed: answer}})
		if err != nil && ctx.Err() == nil {
			c.log.Warn("cannot answer the handler's checkpoint request", "error", err)
		}
	}
}

// checkSupport also fails loads, so that a location picks up nothing that it cannot settle.
func (c *checkpointStore) checkSupport() error {
	if c.shared {
		return errors.New("the location keeps a position in its source, which several nodes cannot share; set clustered: true on its host")
	}
	return nil
}

func (c *checkpointStore) load() []byte {
	c.mu.Lock()
	saved := c.saved
	c.mu.Unlock()
	if saved != nil {
		return saved.GetData()
	}
	return c.replica(c.record)
}

func (c *checkpointStore) save(ctx context.Context, next *pb.Checkpoint) error {
	if len(next.GetData()) > protocol.MaxCheckpoint {
		return fmt.Errorf("the checkpoint has %d bytes; the limit is %d", len(next.GetData()), protocol.MaxCheckpoint)
	}
	if len(next.GetPosition()) > protocol.MaxPosition {
		next.Position = plaintext.Cut(next.GetPosition(), protocol.MaxPosition)
	}
	if err := c.committer.Commit(ctx, &pb.FateChange{Location: c.record, Change: &pb.FateChange_Checkpoint{Checkpoint: next}}); err != nil {
		return fmt.Errorf("commit the checkpoint: %w", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if next.GetSerial() > c.saved.GetSerial() {
		c.saved = next
	}
	return nil
}
