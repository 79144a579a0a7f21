package orders

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

var _ api.ReleasePreviewer = (*Orders)(nil)

// previewWithin limits the wait for a source's listing.
const previewWithin = 20 * time.Second

// PreviewRelease implements api.ReleasePreviewer.
func (o *Orders) PreviewRelease(ctx context.Context, name string) (*api.ReleasePreview, error) {
	l, err := o.cfg.View.Location(ctx, name)
	if err != nil {
		return nil, err
	}
	if err := o.authorize(ctx, l.Host, name); err != nil {
		return nil, err
	}
	held := false
	o.cfg.Ledger.View(func(s *pb.State) { held = s.GetHeld()[ledger.RecordOf(s, name)] != nil })
	if !held {
		return nil, api.Conflict("location %s is not held", name)
	}
	preview, err := o.previewAt(ctx, l.Node, name)
	if err != nil {
		return nil, api.Unavailable("cannot list the source of %s: %v; see `fairlead location show %s`", name, err, name)
	}
	return preview, nil
}

func (o *Orders) previewAt(ctx context.Context, node, location string) (*api.ReleasePreview, error) {
	switch node {
	case "":
		return nil, errors.New("no node runs the location")
	case o.cfg.Node:
		return o.previewHere(ctx, location)
	}
	client, err := o.cfg.Peers.Client(node)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, previewWithin+pollTimeout)
	defer cancel()
	reply, err := client.Poll(ctx, &peerpb.PollRequest{Location: location, Preview: true})
	switch {
	case err != nil:
		return nil, err
	case reply.GetError() != "":
		return nil, errors.New(reply.GetError())
	case len(reply.GetPreview()) == 0:
		return nil, errors.New("node " + node + " runs an older version of Fairlead")
	}
	var preview api.ReleasePreview
	return &preview, json.Unmarshal(reply.GetPreview(), &preview)
}

func (o *Orders) previewHere(ctx context.Context, location string) (*api.ReleasePreview, error) {
	ctx, cancel := context.WithTimeout(ctx, previewWithin)
	defer cancel()
	preview, err := o.cfg.Groups.PreviewRelease(ctx, location)
	if errors.Is(err, context.DeadlineExceeded) {
		err = errors.New("no listing after " + previewWithin.String() + " (a queue cannot be listed; release it with --as new)")
	}
	return preview, err
}

// ServePreview serves another node's request for a preview.
func (o *Orders) ServePreview(ctx context.Context, location string) (reply *peerpb.PollReply, err error) {
	reply = &peerpb.PollReply{}
	if preview, failure := o.previewHere(ctx, location); failure != nil {
		reply.Error = failure.Error()
	} else {
		reply.Preview, err = json.Marshal(preview)
	}
	return reply, err
}
