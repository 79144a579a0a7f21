package exchange

import (
	"context"
	"errors"
	"fmt"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// SetPosition has the handler of a stopped location save the position that an operator has given. If
// ctx ends first, the position may still change.
func (e *Exchange) SetPosition(ctx context.Context, location, position string) error {
	r := e.receivers.get(location)
	if r == nil {
		return fmt.Errorf("location %s is not running on this node", location)
	}
	r.intake.lock()
	inFlight := len(r.running)
	r.intake.unlock()
	if inFlight > 0 {
		return fmt.Errorf("%d messages are still in flight; wait for them, or suspend them", inFlight)
	}
	m := &adapterpb.SetPosition{Location: location, Id: checkpointSerial.Add(1), Position: position}
	answerCh := make(chan *adapterpb.Error, 1)
	r.checkpoint.setting.Store(m.GetId(), answerCh)
	defer r.checkpoint.setting.Delete(m.GetId())
	if !r.handler.Notify(ctx, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_SetPosition{SetPosition: m}}) {
		return errors.New("the location has no running handler")
	}
	select {
	case refusal := <-answerCh:
		if refusal != nil {
			return errors.New(refusal.GetText())
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("the adapter did not answer: %w", ctx.Err())
	}
}

// positionSet passes the handler's answer to SetPosition. It does not block.
func (c *checkpointStore) positionSet(m *adapterpb.PositionSet) {
	if answerCh, ok := c.setting.LoadAndDelete(m.GetId()); ok {
		answerCh.(chan *adapterpb.Error) <- m.GetError()
	}
}
