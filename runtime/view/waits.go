package view

import (
	"context"
	"encoding/json"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// AddWaits sets Waits in the messages that are queued at a port. Only the node that delivers a
// message knows them, so they stay empty if that node is down or slow.
func (v *View) AddWaits(ctx context.Context, messages ...*api.Message) {
	var unfinished []*api.Message
	for _, m := range messages {
		if m.State == api.MessageInFlight || m.State == api.MessageInDoubt {
			unfinished = append(unfinished, m)
		}
	}
	v.eachInFlight(ctx, unfinished, func(m *api.Message, waits []apitypes.Wait) {
		m.Waits = waits
		if m.OpenPart {
			m.Waits = waitsOfPart(waits, m.Pending)
		}
	})
}

// eachInFlight calls found, concurrently, for each message whose node is working on its item.
func (v *View) eachInFlight(ctx context.Context, messages []*api.Message, found func(*api.Message, []apitypes.Wait)) {
	byNode := map[string][]*api.Message{}
	for _, m := range messages {
		byNode[m.Node] = append(byNode[m.Node], m)
	}
	ctx, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()
	ask := func(node string) {
		if err := v.eachInFlightOn(ctx, node, byNode[node], found); err != nil {
			v.cfg.Log.Debug("cannot fetch the reasons why messages are waiting", "of", node, "error", err)
		}
	}
	var local sync.WaitGroup
	local.Go(func() { ask(v.cfg.Node) })
	v.forEachPeer(ask)
	local.Wait()
}

func (v *View) eachInFlightOn(ctx context.Context, node string, messages []*api.Message, found func(*api.Message, []apitypes.Wait)) error {
	for batch := range slices.Chunk(messages, describeBatchSize) {
		refs := make([]*peerpb.MessageRef, len(batch))
		for i, m := range batch {
			refs[i] = &peerpb.MessageRef{Id: m.ID, Location: m.Location, Key: itemKey(m)}
		}
		waits, err := v.fetchWaits(ctx, node, refs)
		if err != nil {
			return err
		}
		for _, m := range batch {
			if own, ok := waits[m.ID]; ok {
				found(m, own)
			}
		}
	}
	return nil
}

// waitsOfPart reduces an item's waits to those of a part with the given pending ports. It drops
// retries, because the error may be another part's.
func waitsOfPart(waits []apitypes.Wait, pending []string) []apitypes.Wait {
	return slices.DeleteFunc(waits, func(w apitypes.Wait) bool {
		return w.Cause == apitypes.WaitRetry || !slices.Contains(pending, w.Port)
	})
}

func (v *View) fetchWaits(ctx context.Context, node string, refs []*peerpb.MessageRef) (map[string][]apitypes.Wait, error) {
	if node == v.cfg.Node {
		return v.WaitsHere(refs), ctx.Err()
	}
	if v.cfg.Dial == nil {
		return nil, nil
	}
	conn, err := v.cfg.Dial(node)
	if err != nil {
		return nil, err
	}
	reply, err := peerpb.NewMessageWaitsClient(conn).Waits(ctx, &peerpb.WaitsRequest{Messages: refs})
	if err != nil {
		return nil, err
	}
	var waits map[string][]apitypes.Wait
	err = json.Unmarshal(reply.GetJson(), &waits)
	return waits, err
}

// WaitsHere returns the waits of the messages that this node is delivering, by message ID.
func (v *View) WaitsHere(refs []*peerpb.MessageRef) map[string][]apitypes.Wait {
	if v.cfg.InFlight == nil {
		return nil
	}
	waits := map[string][]apitypes.Wait{}
	for _, ref := range refs {
		if m, ok := v.cfg.InFlight(ref.GetLocation(), ref.GetKey()); ok {
			waits[ref.GetId()] = m.Waits
		}
	}
	return waits
}
