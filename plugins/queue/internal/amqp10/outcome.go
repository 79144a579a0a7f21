package amqp10

import (
	"fmt"
	"strings"
	"time"

	"github.com/Azure/go-amqp"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
	"github.com/fairlead-io/fairlead/sdk"
)

// Broker-specific error conditions.
const (
	serverBusy     amqp.ErrCond = "com.microsoft:server-busy"
	serverTimeout  amqp.ErrCond = "com.microsoft:timeout"
	cancelled      amqp.ErrCond = "com.microsoft:operation-cancelled"
	entityDisabled amqp.ErrCond = "com.microsoft:entity-disabled"
	// artemisFailed is Artemis's catch-all condition. The description has the reason.
	artemisFailed amqp.ErrCond = "failed"
)

// serverBusyWait is the delay that Azure Service Bus asks of a throttled client.
const serverBusyWait = 2 * time.Second

// outcome converts the broker's delivery state to the result of a send.
func (s *sender) outcome(state amqp.DeliveryState, size int64) error {
	switch state := state.(type) {
	case *amqp.StateAccepted:
		return nil
	case *amqp.StateReleased:
		return s.to.Refused(fmt.Errorf("the broker returned the message: no queue accepts messages for %q", s.to.Queue))
	case *amqp.StateModified:
		if state.UndeliverableHere {
			return sdk.Permanent(fmt.Errorf("the broker returned the message as undeliverable to %q", s.to.Queue))
		}
		return sdk.Throttled(fmt.Errorf("the broker returned the message: %q is full or does not route to a queue", s.to.Queue), 0)
	case *amqp.StateRejected:
		return s.rejectionError(state.Error, size)
	}
	return fmt.Errorf("message to %q: unknown outcome %T", s.to.Queue, state)
}

// rejectionError classifies a rejection. It is permanent if the message is at fault, and
// retryable if the broker's state is.
func (s *sender) rejectionError(why *amqp.Error, size int64) error {
	err := fmt.Errorf("the broker rejected the message to %q", s.to.Queue)
	if why == nil { // RabbitMQ 4, when a queue is full
		return mq.Full(fmt.Errorf("%w: the queue may be full", err), size, s.b.capacity.Load())
	}
	err = fmt.Errorf("%w: %w", err, why)
	switch why.Condition {
	case serverBusy:
		return sdk.Throttled(err, serverBusyWait)
	case amqp.ErrCondTransferLimitExceeded, amqp.ErrCondResourceLimitExceeded:
		return mq.Full(err, size, s.b.capacity.Load())
	case amqp.ErrCondMessageSizeExceeded:
		return sdk.TooLarge(fmt.Errorf("%w; raise the broker's size limit, or add a claim_check to the port", err), 0)
	case amqp.ErrCondResourceLocked, amqp.ErrCondResourceDeleted, amqp.ErrCondNotFound, amqp.ErrCondUnauthorizedAccess, entityDisabled:
		return s.to.Refused(err)
	case amqp.ErrCondConnectionForced, amqp.ErrCondDetachForced:
		return sdk.Disconnected(err)
	case serverTimeout, cancelled:
		return sdk.Interrupted(err)
	case amqp.ErrCondInternalError:
		return err // the broker may have stored the message anyway
	case artemisFailed:
		if strings.Contains(why.Description, "is full") {
			return sdk.Throttled(err, 0)
		}
	}
	return sdk.Permanent(err)
}
