package view

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// historyTimeout is the timeout for fetching another node's history.
const historyTimeout = 5 * time.Second

func queryOf(r *peerpb.HistoryRequest) tracking.Query {
	q := tracking.Query{Message: r.GetMessage(), Location: r.GetLocation(), Limit: int(r.GetLimit()), Text: r.GetText(), Search: r.GetSearch(), ByArrival: r.GetByArrival()}
	if ns := r.GetSinceNs(); ns != 0 {
		q.Since = time.Unix(0, ns)
	}
	if ns := r.GetUntilNs(); ns != 0 {
		q.Until = time.Unix(0, ns)
	}
	return q
}

// clusterPage is the merged result of all live nodes.
type clusterPage struct {
	tracking.Page
	// missing has the errors of the other nodes that did not respond.
	missing error
}

// histories merges the histories of all live nodes, under the current names of their locations.
// It fails only if this node's history does.
func (v *View) histories(ctx context.Context, r *peerpb.HistoryRequest) (merged clusterPage, err error) {
	q := queryOf(r)
	var mu sync.Mutex
	var pages []tracking.Page
	var local sync.WaitGroup
	var here tracking.Page
	local.Go(func() {
		records, truncated, failed := v.HistoryHere(ctx, r)
		here, err = q.Page(records, truncated), failed
	})
	remote, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()
	v.forEachPeer(func(node string) {
		records, truncated, err := v.historyOf(remote, node, r)
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			v.cfg.Log.Debug("cannot fetch another node's history", "of", node, "error", err)
			merged.missing = errors.Join(merged.missing, fmt.Errorf("%s: %w", node, err))
			return
		}
		pages = append(pages, q.Page(records, truncated))
	})
	local.Wait()
	merged.Page = tracking.MergePages(append(pages, here)...)
	renames := v.renames()
	for i := range merged.Records {
		merged.Records[i].Location = currentLocation(&merged.Records[i], renames)
	}
	return merged, err
}

func (v *View) historyOf(ctx context.Context, node string, r *peerpb.HistoryRequest) (records []tracking.Record, truncated bool, err error) {
	client, err := v.cfg.Peer(node)
	if err != nil {
		return nil, false, err
	}
	reply, err := client.History(ctx, r)
	if err != nil {
		return nil, false, err
	}
	err = json.Unmarshal(reply.GetJson(), &records)
	return records, reply.GetTruncated(), err
}

// HistoryHere answers a query from this node's own history and its replicas of other nodes'.
func (v *View) HistoryHere(ctx context.Context, r *peerpb.HistoryRequest) (records []tracking.Record, truncated bool, err error) {
	if len(r.GetDescribe()) > 0 {
		records, err = v.describeHere(ctx, r.GetDescribe())
		return records, false, err
	}
	q := v.localQuery(r)
	page, err := v.eachStore(func(s *tracking.Store) (tracking.Page, error) {
		records, truncated, err := s.Query(ctx, q)
		return q.Page(records, truncated), err
	})
	records, truncated = q.Trim(page)
	return records, truncated, err
}

// eachStore queries this node's history and its replicas concurrently, and merges the results.
func (v *View) eachStore(query func(*tracking.Store) (tracking.Page, error)) (tracking.Page, error) {
	stores := []*tracking.Store{v.cfg.History}
	if v.cfg.Replicas != nil {
		stores = append(stores, v.cfg.Replicas()...)
	}
	pages, errs := make([]tracking.Page, len(stores)), make([]error, len(stores))
	var queries sync.WaitGroup
	for i, s := range stores {
		queries.Go(func() { pages[i], errs[i] = query(s) })
	}
	queries.Wait()
	if err := errors.Join(errs[1:]...); err != nil && errs[0] == nil {
		v.cfg.Log.Debug("cannot query the replica of another node's history", "error", err)
	}
	return tracking.MergePages(pages...), errs[0]
}

// onlyHistories returns the other nodes whose oldest history entries no running node has but holder.
// It compares times, because a replacement node may have taken over the name.
func onlyHistories(holder string, reports map[string]Report) (origins []string) {
	for origin, since := range reports[holder].HistorySince {
		if origin != holder && !hasOtherHistory(origin, since, holder, reports) {
			origins = append(origins, origin)
		}
	}
	slices.Sort(origins)
	return origins
}

func hasOtherHistory(origin string, since time.Time, holder string, reports map[string]Report) bool {
	if r, running := reports[origin]; running && r.HistorySince == nil {
		return true // an older version
	}
	for node, r := range reports {
		oldest, has := r.HistorySince[origin]
		complete := has && !oldest.After(since)
		if complete && node != holder {
			return true
		}
	}
	return false
}
