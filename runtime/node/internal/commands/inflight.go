package commands

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/audit"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// suspendTimeout limits the wait for sends in progress, which are not interrupted.
const suspendTimeout = 10 * time.Second

// suspendInFlight has the owners suspend the messages that are in flight or in doubt, because the
// ledger applies commands only to suspended ones. It returns the messages that the command can be
// applied to, and adds the others to skipped.
func (rn *Runner) suspendInFlight(ctx context.Context, chosen []api.Message, command *pb.OrderItems, skipped *[]api.SkippedMessage) (ready []api.Message) {
	ctx, cancel := context.WithTimeout(ctx, suspendTimeout)
	defer cancel()
	reason := "an operator stopped its delivery to discard it"
	if command.GetOrder() == pb.OrderItems_RESUME {
		reason = "an operator stopped its delivery to send it to " + command.GetPort()
	}
	errs := make([]error, len(chosen))
	var calls sync.WaitGroup // at most api.MaxMessageIDs: filters select only suspended messages
	for i := range chosen {
		if m := &chosen[i]; m.State != api.MessageSuspended && !m.Former {
			calls.Go(func() {
				errs[i] = rn.suspendAtOwner(ctx, m, reason)
				if errs[i] == nil {
					// The suspension shows which ports may have the message. Without it, all of them count.
					_ = rn.cfg.Peers.Await(ctx, func() bool { return rn.fateOf(m).GetState() != pb.Fate_INTENDED })
				}
			})
		}
	}
	calls.Wait()
	for i, err := range errs {
		if err != nil {
			*skipped = append(*skipped, api.SkippedMessage{ID: chosen[i].ID, Reason: err.Error()})
		} else {
			ready = append(ready, chosen[i])
		}
	}
	return ready
}

func (rn *Runner) suspendAtOwner(ctx context.Context, m *api.Message, reason string) error {
	switch m.Node {
	case "":
		return noOwnerError(m)
	case rn.cfg.Node:
		return rn.cfg.Groups.Suspend(ctx, m.Location, m.Key, reason)
	}
	client, err := rn.cfg.Messages.MessagesOf(m.Node)
	if err != nil {
		return err
	}
	reply, err := client.Suspend(ctx, &peerpb.SuspendRequest{Location: m.Location, Key: m.Key, Reason: reason})
	switch {
	case err != nil:
		return fmt.Errorf("%s did not confirm that it stopped the delivery, so the message may be suspended now; try again: %w", m.Node, err)
	case reply.GetRefusal() != "":
		return fmt.Errorf("%s: %s", m.Node, reply.GetRefusal())
	}
	return nil
}

// retryInFlight has the owners retry the messages that are not suspended, and records the results in
// reply. It returns the suspended messages.
func (rn *Runner) retryInFlight(ctx context.Context, chosen []api.Message, reply *api.CommandReply) (suspended []api.Message) {
	ctx, cancel := context.WithTimeout(ctx, suspendTimeout)
	defer cancel()
	errs := make([]error, len(chosen))
	began := time.Now()      // the history must have the command before the attempt's result
	var calls sync.WaitGroup // limited as in suspendInFlight
	for i := range chosen {
		switch m := &chosen[i]; {
		case m.State == api.MessageSuspended:
		case m.Node == "", rn.cfg.Retrier == nil:
			errs[i] = noOwnerError(m)
		default:
			calls.Go(func() { errs[i] = rn.cfg.Retrier.Retry(ctx, m.Node, m.Location, m.Key) })
		}
	}
	calls.Wait()
	var retried []api.Message
	for i, m := range chosen {
		switch {
		case m.State == api.MessageSuspended:
			suspended = append(suspended, m)
		case errs[i] != nil:
			reply.Skipped = append(reply.Skipped, api.SkippedMessage{ID: m.ID, Reason: errs[i].Error()})
		default:
			retried = append(retried, m)
		}
	}
	if len(retried) > 0 { // a retry changes nothing in the ledger, so it leaves no event there
		reply.Done += len(retried)
		rn.note(ctx, retried, &pb.OrderItems{Order: pb.OrderItems_RESUME}, began)
		audit.Note(ctx, audit.Event{
			Kind: audit.MessagesRetried, Text: humanize.Plural(len(retried), "message"),
			Subject: apitypes.EventSubject{Kind: "location", Name: retried[0].Location, Message: retried[0].ID},
		})
	}
	return suspended
}

func noOwnerError(m *api.Message) error {
	return fmt.Errorf("it is %s, and no node runs location %s; try again when one does", m.State, m.Location)
}
