package view

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/lib/search"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// maxNamedItems limits the items at their sources that a search names.
const maxNamedItems = 5

// nameItemsAtSources describes the items whose names match a search, but which are not messages yet.
func (v *View) nameItemsAtSources(ctx context.Context, f *api.MessageFilter) (texts []string) {
	selectsMessages := f.State != "" || f.Outcome != "" || f.Notice != "" || f.Port != ""
	if !f.HasText() || selectsMessages {
		return nil
	}
	request := &peerpb.AtSourceRequest{Text: requestOf(f).GetText(), Search: requestOf(&api.MessageFilter{Search: f.Search}).GetSearch()}
	if f.Search != "" && request.GetSearch() == "" { // only wildcards
		return nil
	}
	if d := v.items().deployment; d != nil {
		for name := range d.ReceiveLocations {
			if selectsVisible(ctx, f, name) {
				request.Locations = append(request.Locations, name)
			}
		}
	}
	found := v.atSources(ctx, request)
	for _, i := range found[:min(len(found), maxNamedItems)] {
		texts = append(texts, fmt.Sprintf("%s is still at the source of location %s: %s", i.Name, i.Location, i.Reason))
	}
	if len(found) > maxNamedItems {
		texts = append(texts, "more items at their sources have a matching name; narrow the search")
	}
	return texts
}

// atSources asks every node. An answer that is missing leaves it to explainWaiting to count those items.
func (v *View) atSources(ctx context.Context, r *peerpb.AtSourceRequest) []exchange.AtSource {
	ctx, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()
	var mu sync.Mutex
	found := v.AtSourcesHere(r)
	v.forEachPeer(func(node string) {
		theirs, err := v.atSourcesOf(ctx, node, r)
		if err != nil {
			v.cfg.Log.Debug("cannot search the items that wait at their sources", "of", node, "error", err)
		}
		mu.Lock()
		defer mu.Unlock()
		found = append(found, theirs...)
	})
	slices.SortFunc(found, func(a, b exchange.AtSource) int {
		return cmp.Or(cmp.Compare(a.Location, b.Location), cmp.Compare(a.Name, b.Name))
	})
	return slices.Compact(found) // a location may run on every node
}

func (v *View) atSourcesOf(ctx context.Context, node string, r *peerpb.AtSourceRequest) (found []exchange.AtSource, _ error) {
	conn, err := v.cfg.Dial(node)
	if err != nil {
		return nil, err
	}
	reply, err := peerpb.NewMessageWaitsClient(conn).AtSource(ctx, r)
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(reply.GetJson(), &found)
	return found, err
}

// AtSourcesHere returns the first matching items that this node's locations skip or have yet to pick up.
func (v *View) AtSourcesHere(r *peerpb.AtSourceRequest) (found []exchange.AtSource) {
	if v.cfg.AtSource == nil {
		return nil
	}
	text, words := search.Phrase(r.GetText()), search.Parse(r.GetSearch())
	for _, location := range r.GetLocations() {
		for _, item := range v.cfg.AtSource(location) {
			item.Name = mask.Data(item.Name)
			name := []search.Field{{Value: item.Name, Kind: search.Verbatim}}
			if !text.Matches(name) || !words.Matches(name) {
				continue
			}
			if found = append(found, item); len(found) > maxNamedItems {
				return found
			}
		}
	}
	return found
}
