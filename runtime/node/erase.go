package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/erasure"
	"github.com/fairlead-io/fairlead/runtime/internal/manifest"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
)

func (n *Node) newErasures(list *erasure.List) *erasure.Service {
	return erasure.New(erasure.Config{
		Node: n.name, List: list, Peers: n.historyPeers, Dial: n.connTo, Log: n.log,
		MaxAge: func() time.Duration { return n.maxAge(n.settings.Current().History) },
		Erase: func(ctx context.Context) error {
			copies := manifest.Searcher{Store: n.history, Identity: n.identity}
			return errors.Join(copies.Erase(ctx, list.Messages()), n.replicas.Erase(ctx))
		},
	})
}

// historyPeers reports, for each other member that is not a witness, whether it is up.
func (n *Node) historyPeers() map[string]bool {
	up := map[string]bool{}
	n.ledger.View(func(s *pb.State) {
		for name, node := range s.GetNodes() {
			if node.GetRegistered() != 0 && node.GetOrder() != pb.SetNode_REMOVE {
				up[name] = false
			}
		}
	})
	for _, m := range n.membership.Members() {
		if m.Role == "witness" {
			delete(up, m.Name)
		} else if m.State == membership.Alive {
			up[m.Name] = true
		}
	}
	delete(up, n.name)
	return up
}

// PreviewErase implements api.Eraser.
func (b *backend) PreviewErase(ctx context.Context, r apitypes.EraseRequest) (*apitypes.ErasePreview, error) {
	found, plan, err := b.planErase(ctx, r.Filter, func(string) bool { return true })
	if err != nil {
		return nil, err
	}
	preview := &apitypes.ErasePreview{
		Messages: eraseCandidates(plan.Selected), Related: len(plan.Locations) - len(plan.Selected), Unfinished: len(plan.Unfinished),
		Unexamined: eraseCandidates(found.Unexamined(plan)),
	}
	preview.Partial, preview.PartialValues = found.Partial(plan)
	preview.Coverage, err = b.ErasureCoverage(ctx, r.Filter)
	return preview, err
}

func eraseCandidates(messages []api.Message) []apitypes.EraseCandidate {
	all := make([]apitypes.EraseCandidate, len(messages))
	for i, m := range messages {
		name := credential.Declared().Text(mask.Data(m.Name))
		all[i] = apitypes.EraseCandidate{ID: m.ID, Location: m.Location, Name: name, State: m.State, Received: m.Received, Matched: m.Matched}
	}
	return all
}

// EraseMessages implements api.Eraser.
func (b *backend) EraseMessages(ctx context.Context, r apitypes.EraseRequest) (*apitypes.EraseReply, error) {
	slices.Sort(r.IDs)
	found, plan, err := b.planErase(ctx, r.Filter, func(id string) bool {
		_, confirmed := slices.BinarySearch(r.IDs, id)
		return confirmed
	})
	if err != nil {
		return nil, err
	}
	if err := b.recordErase(ctx, plan); err != nil {
		return nil, api.Unavailable("nothing was erased, because the event cannot be recorded: %v", err)
	}
	if err := b.erasures.Add(slices.Sorted(maps.Keys(plan.Locations))); err != nil {
		return nil, api.Unavailable("%s cannot store the list of erased messages: %v; try again on another node", b.node.name, err)
	}
	return &apitypes.EraseReply{
		Erased: len(plan.Locations), Unfinished: len(plan.Unfinished), Unexamined: len(found.Unexamined(plan)), Unconfirmed: b.erasures.Confirm(ctx),
	}, nil
}

// planErase plans the erasure of the confirmed messages that match a filter.
func (b *backend) planErase(ctx context.Context, f api.MessageFilter, confirmed func(id string) bool) (*erasure.Selection, *erasure.Plan, error) {
	found, err := b.SelectForErasure(ctx, f)
	if err != nil {
		return nil, nil, err
	}
	plan, err := erasure.NewPlan(ctx, found.Matches, confirmed, b.Relatives)
	if err != nil {
		return nil, nil, err
	}
	attempts, err := b.EarlierAttempts(ctx, plan.Items)
	maps.Copy(plan.Locations, attempts)
	return found, plan, err
}

// recordErase adds an event for each location. It omits the search, which may be personal data.
// Released ledgers reject a new kind of note, so it is stored as the purge of a location; see view.eventOf.
func (b *backend) recordErase(ctx context.Context, plan *erasure.Plan) error {
	counts := map[string]int{}
	for _, location := range plan.Locations {
		counts[location]++
	}
	for _, location := range slices.Sorted(maps.Keys(counts)) {
		text := fmt.Sprintf("location %s: erased the content and properties of %s", location, humanize.Plural(counts[location], "message"))
		if err := b.node.peers.NoteAbout(ctx, ledger.NoteQueuePurged, &pb.Subject{Kind: "location", Name: location}, text); err != nil {
			return err
		}
	}
	return nil
}
