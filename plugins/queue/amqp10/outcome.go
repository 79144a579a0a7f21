package amqp10

import (
	"fmt"
	"strings"
	"time"

	"github.com/Azure/go-amqp"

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
func (s *sender) outcome(state amqp.DeliveryState) error {
	switch state := state.(type) {
	case *amqp.StateAccepted:
		return nil
	case *amqp.StateReleased:
		return sdk.Disconnected(fmt.Errorf("the broker returned the message: no queue accepts messages for %q", s.address))
	case *amqp.StateModified:
		if state.UndeliverableHere {
			return sdk.Permanent(fmt.Errorf("the broker returned the message as undeliverable to %q", s.address))
		}
		return sdk.Disconnected(fmt.Errorf("the broker returned the message: %q is full or does not route to a queue", s.address))
	case *amqp.StateRejected:
		return rejectionError(s.address, state.Error)
	}
	return fmt.Errorf("message to %q: unknown outcome %T", s.address, state)
}

// rejectionError classifies a rejection. It is permanent if the message is at fault, and
// retryable if the broker's state is.
func rejectionError(address string, why *amqp.Error) error {
	err := fmt.Errorf("the broker rejected the message to %q", address)
	if why == nil { // RabbitMQ 4, when a queue is full
		return sdk.Disconnected(fmt.Errorf("%w: the queue may be full", err))
	}
	err = fmt.Errorf("%w: %w", err, why)
	switch why.Condition {
	case serverBusy:
		return sdk.Throttled(err, serverBusyWait)
	case amqp.ErrCondTransferLimitExceeded, amqp.ErrCondResourceLimitExceeded, amqp.ErrCondResourceLocked, amqp.ErrCondResourceDeleted, amqp.ErrCondNotFound,
		amqp.ErrCondUnauthorizedAccess, amqp.ErrCondConnectionForced, amqp.ErrCondDetachForced, entityDisabled:
		return sdk.Disconnected(err)
	case amqp.ErrCondInternalError, serverTimeout, cancelled:
		return err // the broker may have stored the message anyway
	case artemisFailed:
		if strings.Contains(why.Description, "is full") {
			return sdk.Disconnected(err)
		}
	}
	return sdk.Permanent(err)
}
