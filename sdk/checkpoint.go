package sdk

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// MaxCheckpoint is the size limit of a checkpoint, in bytes.
const MaxCheckpoint = protocol.MaxCheckpoint

// checkpointTimeout is how long to wait for the runtime's answer.
const checkpointTimeout = 30 * time.Second

// LoadCheckpoint returns the data of the latest [Env.SaveCheckpoint] by any owner of the receive
// location, or nil. Call it from the source's methods, not while opening the endpoint. It returns
// nil during Examine.
func (e Env) LoadCheckpoint(ctx context.Context) ([]byte, error) {
	if e.checkpoints == nil {
		return nil, nil
	}
	answer, err := e.checkpoints.askCheckpoint(ctx, &adapterpb.Checkpoint{})
	return answer.GetData(), err
}

// SaveCheckpoint stores a receive location's position in the ledger, for a source that cannot mark
// or remove its items. It returns nil once the ledger has committed the data, which it does only
// for the current owner. After an error, the data may or may not be stored.
//
// Save before Settle or Flush returns, and describe every item that is not settled yet, including
// suspended ones: those must still be listed after a restart. Like delivery state, the checkpoint
// belongs to the location's source, follows a rename, and is part of backups. It must not contain
// secrets.
func (e Env) SaveCheckpoint(ctx context.Context, data []byte) error {
	return e.SavePosition(ctx, data, "")
}

// SavePosition is [Env.SaveCheckpoint] with a text that `fairlead location show` prints as the
// position. It must not contain secrets, and is cut off after 512 bytes. See also [Positioner].
func (e Env) SavePosition(ctx context.Context, data []byte, position string) error {
	if e.checkpoints == nil {
		return errors.New("only a running receive location can save a checkpoint")
	}
	if len(data) > MaxCheckpoint {
		return fmt.Errorf("the checkpoint has %d bytes; the limit is %d", len(data), MaxCheckpoint)
	}
	position = plaintext.Cut(position, protocol.MaxPosition)
	_, err := e.checkpoints.askCheckpoint(ctx, &adapterpb.Checkpoint{Save: true, Data: data, Position: position})
	return err
}

// checkpointCalls matches the runtime's answers to waiting calls.
type checkpointCalls struct {
	lastID  atomic.Uint64
	waiting sync.Map // ID to a channel with capacity 1
}

func (c *checkpointCalls) answer(m *adapterpb.Checkpointed) {
	if ch, ok := c.waiting.LoadAndDelete(m.GetId()); ok {
		ch.(chan *adapterpb.Checkpointed) <- m
	}
}

func (e *endpoint) askCheckpoint(ctx context.Context, m *adapterpb.Checkpoint) (*adapterpb.Checkpointed, error) {
	calls := &e.s.root.checkpoints
	answerCh := make(chan *adapterpb.Checkpointed, 1)
	m.Location = e.name
	m.Id = calls.lastID.Add(1)
	calls.waiting.Store(m.GetId(), answerCh)
	defer calls.waiting.Delete(m.GetId())
	e.emit(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Checkpoint{Checkpoint: m}})
	ctx, cancel := context.WithTimeoutCause(ctx, checkpointTimeout,
		errors.New("the node did not answer the checkpoint request; check that the ledger has a quorum"))
	defer cancel()
	select {
	case answer := <-answerCh:
		if answer.GetError() != nil {
			return nil, errors.New(answer.GetError().GetText())
		}
		return answer, nil
	case <-e.s.root.ctx.Done(): // no answer can arrive, and ctx may outlive the session
		return nil, errSessionOver
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}
