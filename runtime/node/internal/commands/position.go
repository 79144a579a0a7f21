package commands

import (
	"context"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/internal/peererr"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

var _ api.Positioner = (*Runner)(nil)

const (
	// positionWithin limits the wait for the adapter to save a position.
	positionWithin = 20 * time.Second
	// maxNotedPosition lets two positions fit in an event.
	maxNotedPosition = 350
)

// SetPosition implements api.Positioner.
func (rn *Runner) SetPosition(ctx context.Context, name, position string) (*api.LocationStatus, error) {
	l, err := rn.cfg.View.Location(ctx, name)
	if err != nil {
		return nil, err
	}
	if err := rn.authorize(ctx, l.Host, name); err != nil {
		return nil, err
	}
	switch {
	case position == "" || len(position) > protocol.MaxPosition:
		return nil, api.Conflict("a position must have 1 to %d bytes", protocol.MaxPosition)
	case l.Position == "":
		return nil, api.Conflict("location %s has no position; only a source that is read with a cursor has one, after its first poll", name)
	case !l.Stopped:
		return nil, api.Conflict("location %s is not stopped; run `fairlead location stop %s` first", name, name)
	case l.Node == "":
		return nil, api.Conflict("location %s is not running on any node; see `fairlead host show %s`", name, l.Host)
	}
	// A caller that disconnects must not leave the change unrecorded.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), positionWithin+2*pollTimeout)
	defer cancel()
	reply := rn.positionAt(ctx, l.Node, &peerpb.PollRequest{Location: name, Position: position})
	if !reply.GetAsked() {
		return nil, api.Conflict("cannot set the position of %s: %s", name, reply.GetError())
	}
	short := func(s string) string { return plaintext.Cut(s, maxNotedPosition) }
	note := &pb.Note{Kind: ledger.NotePosition, Text: fmt.Sprintf("%s, from %s to %s", name, short(l.Position), short(position))}
	note.Subject = &pb.Subject{Kind: "location", Name: name}
	if reply.GetError() != "" {
		note.Text += " (unconfirmed)"
	}
	err = rn.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_Note{Note: note}})
	switch {
	case reply.GetError() != "":
		return nil, api.Unavailable("the position of %s may or may not be set: %s; see `fairlead location show %s`", name, reply.GetError(), name)
	case err != nil:
		return nil, api.Unavailable("the position of %s is set, but that could not be recorded in the event log: %v", name, err)
	}
	return rn.cfg.View.Location(ctx, name)
}

func (rn *Runner) positionAt(ctx context.Context, node string, r *peerpb.PollRequest) *peerpb.PollReply {
	if node == rn.cfg.Node {
		return rn.ServePosition(ctx, r)
	}
	client, err := rn.cfg.Peers.Client(node)
	if err != nil {
		return &peerpb.PollReply{Error: err.Error()}
	}
	ctx, cancel := context.WithTimeout(ctx, positionWithin+pollTimeout)
	defer cancel()
	reply, err := client.Poll(ctx, r)
	if err != nil {
		return &peerpb.PollReply{Asked: true, Error: fmt.Sprintf("node %s %s: %v", node, peererr.Verb(err), err)}
	}
	return reply
}

// ServePosition sets the position of a location that runs on this node. In the reply, Asked means that
// the position may have changed.
func (rn *Runner) ServePosition(ctx context.Context, r *peerpb.PollRequest) *peerpb.PollReply {
	ctx, cancel := context.WithTimeout(ctx, positionWithin)
	defer cancel()
	if err := rn.cfg.Groups.SetPosition(ctx, r.GetLocation(), r.GetPosition()); err != nil {
		return &peerpb.PollReply{Asked: ctx.Err() != nil, Error: err.Error()}
	}
	return &peerpb.PollReply{Asked: true}
}
