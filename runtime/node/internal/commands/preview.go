package commands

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

var _ api.ReleasePreviewer = (*Runner)(nil)

// previewWithin limits the wait for a source's listing.
const previewWithin = 20 * time.Second

// PreviewRelease implements api.ReleasePreviewer.
func (rn *Runner) PreviewRelease(ctx context.Context, name string) (*api.ReleasePreview, error) {
	l, err := rn.cfg.View.Location(ctx, name)
	if err != nil {
		return nil, err
	}
	if err := rn.authorize(ctx, l.Host, name); err != nil {
		return nil, err
	}
	var hold *pb.Hold
	rn.cfg.Ledger.View(func(s *pb.State) { hold = s.GetHeld()[ledger.RecordOf(s, name)] })
	if hold == nil {
		return nil, api.Conflict("location %s is not held", name)
	}
	return rn.preview(ctx, l, 0)
}

func (rn *Runner) preview(ctx context.Context, l *api.LocationStatus, stoppedMs int64) (*api.ReleasePreview, error) {
	preview, err := rn.previewAt(ctx, l.Node, &peerpb.PollRequest{Location: l.Name, Preview: true, StoppedMs: stoppedMs})
	if err != nil {
		return nil, api.Unavailable("cannot list the source of %s: %v; see `fairlead location show %s`", l.Name, err, l.Name)
	}
	rn.cfg.Ledger.View(func(s *pb.State) { preview.Restored = isRestoreHold(s.GetHeld()[ledger.RecordOf(s, l.Name)]) })
	return preview, nil
}

func (rn *Runner) previewAt(ctx context.Context, node string, r *peerpb.PollRequest) (*api.ReleasePreview, error) {
	switch node {
	case "":
		return nil, errors.New("no node runs the location")
	case rn.cfg.Node:
		return rn.previewHere(ctx, r)
	}
	client, err := rn.cfg.Peers.Client(node)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, previewWithin+pollTimeout)
	defer cancel()
	reply, err := client.Poll(ctx, r)
	switch {
	case err != nil:
		return nil, err
	case reply.GetError() != "":
		return nil, errors.New(reply.GetError())
	}
	var preview api.ReleasePreview
	return &preview, json.Unmarshal(reply.GetPreview(), &preview)
}

func (rn *Runner) previewHere(ctx context.Context, r *peerpb.PollRequest) (*api.ReleasePreview, error) {
	ctx, cancel := context.WithTimeout(ctx, previewWithin)
	defer cancel()
	preview, err := rn.cfg.Groups.PlanRelease(ctx, r.GetLocation(), r.GetStoppedMs())
	if errors.Is(err, context.DeadlineExceeded) {
		err = errors.New("no listing after " + previewWithin.String() + "; check that the source is reachable and its window is open " +
			"(a queue cannot be listed; release it without --as)")
	}
	return preview, err
}

// ServePlan serves another node's request for a preview.
func (rn *Runner) ServePlan(ctx context.Context, r *peerpb.PollRequest) (reply *peerpb.PollReply, err error) {
	reply = &peerpb.PollReply{}
	if preview, failure := rn.previewHere(ctx, r); failure != nil {
		reply.Error = failure.Error()
	} else {
		reply.Preview, err = json.Marshal(preview)
	}
	return reply, err
}
