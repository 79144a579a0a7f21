package commands

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/internal/outcome"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// ResumeMessages implements api.Exchange.
func (rn *Runner) ResumeMessages(ctx context.Context, command api.MessageCommand) (*api.CommandReply, error) {
	if command.Port != "" {
		d, err := rn.deployment()
		if err != nil {
			return nil, err
		}
		port, ok := d.SendPorts[command.Port]
		if !ok {
			return nil, api.NotFound("no send port %q in the deployment; its ports are %s", command.Port, strings.Join(slices.Sorted(maps.Keys(d.SendPorts)), ", "))
		}
		if err := rn.authorizePort(ctx, port.Host, command.Port); err != nil {
			return nil, err
		}
	}
	return rn.messages(ctx, command, pb.OrderItems_RESUME)
}

// DiscardMessages implements api.Exchange.
func (rn *Runner) DiscardMessages(ctx context.Context, command api.MessageCommand) (*api.CommandReply, error) {
	return rn.messages(ctx, command, pb.OrderItems_DISCARD)
}

// itemsPerEntry is the maximum number of items in one ledger entry.
const itemsPerEntry = 500

func (rn *Runner) messages(ctx context.Context, command api.MessageCommand, kind pb.OrderItems_Order) (*api.CommandReply, error) {
	chosen, skipped, err := rn.cfg.View.Selected(ctx, command)
	if err != nil {
		return nil, err
	}
	atLimit := len(chosen) >= api.MaxMessages
	chosen = rn.authorizedMessages(ctx, chosen, &skipped)
	if kind == pb.OrderItems_RESUME {
		chosen = slices.DeleteFunc(chosen, func(m api.Message) bool {
			reason := whyNotResumable(m, command.Port)
			if reason != "" {
				skipped = append(skipped, api.SkippedMessage{ID: m.ID, Reason: reason})
			}
			return reason != ""
		})
	}
	reply := &api.CommandReply{Skipped: skipped}
	if kind == pb.OrderItems_DISCARD || command.Port != "" {
		chosen = rn.suspendInFlight(ctx, chosen, &pb.OrderItems{Order: kind, Port: command.Port}, &reply.Skipped)
		reply.Warnings = rn.unconfirmedWarnings(chosen, command.Port)
	} else {
		chosen = rn.retryInFlight(ctx, chosen, reply)
	}
	if kind == pb.OrderItems_RESUME {
		reply.Warnings = append(reply.Warnings, overtakenWarnings(chosen)...)
	}
	if atLimit {
		reply.Warnings = append(reply.Warnings, fmt.Sprintf("a command selects at most %d messages; run it again for the rest", api.MaxMessages))
	}
	total := reply.Done + len(chosen)
	for batch := range slices.Chunk(chosen, itemsPerEntry) {
		items := &pb.OrderItems{Order: kind, Port: command.Port}
		for _, m := range batch {
			items.Items = append(items.Items, &pb.ItemRef{Location: cmp.Or(m.Record, m.Location), Key: m.Key, MessageId: m.ID})
		}
		err := rn.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_OrderItems{OrderItems: items}})
		if err != nil {
			return nil, api.Unavailable("the command is committed for %d of %d messages: %v; it is safe to run it again", reply.Done, total, err)
		}
		batch = slices.DeleteFunc(batch, func(m api.Message) bool {
			reason := whySuperseded(rn.fateOf(&m), m.ID, kind)
			if reason != "" {
				reply.Skipped = append(reply.Skipped, api.SkippedMessage{ID: m.ID, Reason: reason})
			}
			return reason != ""
		})
		reply.Done += len(batch)
		rn.note(ctx, batch, items, time.Now())
	}
	return reply, nil
}

// whySuperseded returns why a committed command had no effect on a message with the given fate, or "".
// The ledger ignores a command that comes second.
func whySuperseded(fate *pb.Fate, id string, kind pb.OrderItems_Order) string {
	mayBeDiscarded := fate.GetState() == pb.Fate_DISCARDED || fate.GetState() == pb.Fate_SETTLED
	switch replacement := fate.GetCorrection().GetReplacedBy(); {
	case fate.GetMessageId() != id:
		return ""
	case replacement != "":
		return "it was replaced by message " + replacement + " in the meantime"
	case kind == pb.OrderItems_RESUME && fate.GetState() == pb.Fate_DISCARDED:
		return "it was discarded in the meantime"
	case kind == pb.OrderItems_DISCARD && !mayBeDiscarded:
		return "it was resumed in the meantime, and may have been delivered"
	}
	return ""
}

// authorizedMessages drops the messages that are outside the caller's scope, and adds them to
// skipped.
func (rn *Runner) authorizedMessages(ctx context.Context, chosen []api.Message, skipped *[]api.SkippedMessage) []api.Message {
	locations := map[string]config.ReceiveLocation{}
	if d, err := rn.deployment(); err == nil {
		locations = d.ReceiveLocations
	}
	return slices.DeleteFunc(chosen, func(m api.Message) bool {
		err := rn.authorize(ctx, locations[m.Location].Host, m.Location)
		if err != nil {
			*skipped = append(*skipped, api.SkippedMessage{ID: m.ID, Reason: err.Error()})
		}
		return err != nil
	})
}

// note records a command in the messages' history.
func (rn *Runner) note(ctx context.Context, messages []api.Message, command *pb.OrderItems, at time.Time) {
	kind := tracking.Resumed
	if command.GetOrder() == pb.OrderItems_DISCARD {
		kind = tracking.Discarded
	}
	for _, m := range messages {
		step := tracking.Entry{
			At: at, Message: m.ID, Location: m.Location, Key: m.Key, Kind: kind, Node: rn.cfg.Node,
			Port: command.GetPort(), Text: "by " + cmp.Or(api.Caller(ctx), "an operator"),
		}
		if kind == tracking.Discarded {
			rn.noteDiscard(step, rn.fateOf(&m))
			continue
		}
		rn.cfg.History.Note(step)
	}
}

// noteDiscard records a discard with the end of its message. No owner does that for an item that stays
// at its source, or whose location is gone.
func (rn *Runner) noteDiscard(step tracking.Entry, fate *pb.Fate) {
	step.Decision = outcome.OfFate(fate)
	if step.Decision == nil || fate.GetMessageId() != step.Message { // the owner was quicker
		step.Decision = &tracking.Decision{End: apitypes.OutcomeDiscarded}
		fate = nil
	}
	rn.cfg.History.Note(step)
	outcome.Nested(fate, step.Message, step.Decision.End, func(id string, d *tracking.Decision) {
		rn.cfg.History.Note(tracking.Entry{
			At: step.At, Message: id, Location: step.Location, Kind: tracking.Discarded, Node: step.Node, Text: step.Text,
			Facts: tracking.Facts{Decision: d},
		})
	})
}

// whyNotResumable returns why a message cannot be resumed, or "". port is the target of a redirect.
func whyNotResumable(m api.Message, port string) string {
	switch {
	case m.Former:
		return "no deployed location reads its source: deploy it again, or discard the message"
	case port != "" && appname.Of(port) != appname.Of(m.Location):
		return "port " + port + " belongs to another application: choose a port of " + appname.Of(m.Location)
	}
	return ""
}

// overtakenWarnings reports the resumed messages that may overwrite a newer version of their record.
func overtakenWarnings(messages []api.Message) []string {
	var ids []string
	for i := range messages {
		if messages[i].Overtaken {
			ids = append(ids, messages[i].ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return []string{nameMessages(ids) + " may overwrite a newer version of the same record; check the destination"}
}
