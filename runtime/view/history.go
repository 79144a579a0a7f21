package view

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/internal/historypages"
	"github.com/fairlead-io/fairlead/runtime/internal/manifest"
	"github.com/fairlead-io/fairlead/runtime/internal/peererr"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// clusterPage is the merged result of all live nodes.
type clusterPage struct {
	tracking.Page
	// failed has the errors of the other live nodes whose answer is missing.
	failed map[string]error
	// nodes has the coverage of the nodes that have answered.
	nodes map[string]*nodeCoverage
}

// unavailable returns an error if a live node's history is missing from the page.
func (p *clusterPage) unavailable() error {
	if len(p.failed) == 0 {
		return nil
	}
	var causes []string
	remedy := "try again when the node is up, or shown as dead"
	for node, err := range p.failed {
		causes = append(causes, "node "+node+" "+peererr.Describe(err))
		if peererr.Answered(err) {
			remedy = "fix the cause on that node, or stop it so that its replica is used"
		}
	}
	slices.Sort(causes)
	return api.Unavailable("cannot read the history: %s; %s", strings.Join(causes, ", and "), remedy)
}

// histories merges the histories of all live nodes, under the current names of their locations.
// It fails only if this node's history does.
func (v *View) histories(ctx context.Context, r *peerpb.HistoryRequest) (merged clusterPage, err error) {
	q := historypages.QueryOf(r)
	var mu sync.Mutex
	var pages []tracking.Page
	merged.nodes = map[string]*nodeCoverage{}
	merged.failed = map[string]error{}
	var local sync.WaitGroup
	var here tracking.Page
	local.Go(func() {
		records, truncated, failed := v.HistoryHere(ctx, r)
		here, err = q.Page(records, truncated), failed
	})
	v.forEachPeer(func(node string) {
		answer, err := v.historyOf(ctx, node, r)
		coverage := &nodeCoverage{}
		if err == nil {
			err = json.Unmarshal(answer.Coverage, coverage)
		}
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			v.cfg.Log.Debug("cannot fetch another node's history", "of", node, "error", err)
			merged.failed[node] = err
			return
		}
		pages = append(pages, q.Page(answer.Records, answer.Truncated))
		merged.nodes[node] = coverage
	})
	local.Wait()
	merged.nodes[v.cfg.Node] = v.coverageHere()
	merged.Page = tracking.MergePages(append(pages, here)...)
	merged.Records = slices.DeleteFunc(merged.Records, isOnlyAcknowledged)
	renames := v.renames()
	for i := range merged.Records {
		merged.Records[i].Location = currentLocation(&merged.Records[i], renames)
	}
	return merged, err
}

func (v *View) historyOf(ctx context.Context, node string, r *peerpb.HistoryRequest) (a historypages.Answer, err error) {
	conn, err := v.cfg.Dial(node)
	if err != nil {
		return a, err
	}
	return historypages.Ask(ctx, conn, r)
}

// wholeHistories is like histories, but each record has all steps of its message. A search returns only
// those of the nodes on which it matched.
func (v *View) wholeHistories(ctx context.Context, r *peerpb.HistoryRequest) (clusterPage, error) {
	page, err := v.histories(ctx, r)
	if err == nil && r.GetMessage() == "" {
		v.completePartial(ctx, page.Records)
	}
	return page, err
}

// isWhole reports whether one delivery took a message from its arrival to its end, as it does most.
func isWhole(r *tracking.Record) bool {
	interrupted := hasStep(r, tracking.TakenAgain) || hasStep(r, tracking.Suspended)
	ended := hasStep(r, tracking.Settled) || hasStep(r, tracking.Finished) && !hasStep(r, tracking.Split)
	return hasStep(r, tracking.Received) && ended && !interrupted
}

// completePartial adds the steps that any node has to the records that may lack some. Those that it cannot
// get leave outcomes unknown.
func (v *View) completePartial(ctx context.Context, records []tracking.Record) {
	var partial []*tracking.Record
	for i := range records {
		if !isWhole(&records[i]) {
			partial = append(partial, &records[i])
		}
	}
	for some := range slices.Chunk(partial, describeBatchSize) {
		request := &peerpb.HistoryRequest{}
		byID := map[string]*tracking.Record{}
		for _, r := range some {
			request.Messages = append(request.Messages, r.Message)
			byID[r.Message] = r
		}
		within, cancel := context.WithTimeout(ctx, historypages.Timeout)
		page, err := v.histories(within, request)
		cancel()
		for _, whole := range page.Records {
			r := byID[whole.Message]
			if r == nil {
				continue
			}
			if len(r.Steps) > 0 {
				location := whole.Location
				whole = tracking.Merge([]tracking.Record{*r, whole})[0]
				whole.Location = location
			}
			*r = whole
		}
		if err = cmp.Or(err, page.unavailable()); err != nil {
			v.cfg.Log.Debug("cannot fetch the whole history of messages", "error", err)
		}
		if ctx.Err() != nil {
			return
		}
	}
}

// HistoryHere answers a query from this node's own history and its replicas of other nodes'.
func (v *View) HistoryHere(ctx context.Context, r *peerpb.HistoryRequest) (records []tracking.Record, truncated bool, err error) {
	if len(r.GetDescribe()) > 0 {
		records, err = v.describeHere(ctx, r.GetDescribe())
		return records, false, err
	}
	if ids := r.GetMessages(); len(ids) > 0 {
		page, err := v.eachStore(func(s *tracking.Store) (tracking.Page, error) {
			records, err := s.Records(ctx, ids)
			return tracking.Page{Records: records}, err
		})
		return page.Records, false, err
	}
	q := v.localQuery(r)
	if r.GetCopies() {
		return manifest.Searcher{Node: v.cfg.Node, Store: v.cfg.History, Identity: v.cfg.Identity}.Search(ctx, q)
	}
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
	for node, r := range reports {
		oldest, has := r.HistorySince[origin]
		complete := has && !oldest.After(since)
		if complete && node != holder {
			return true
		}
	}
	return false
}
