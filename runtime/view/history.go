package view

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// historyTimeout is the timeout for fetching another node's history.
const historyTimeout = 5 * time.Second

func queryOf(r *peerpb.HistoryRequest) tracking.Query {
	q := tracking.Query{Message: r.GetMessage(), Location: r.GetLocation(), Limit: int(r.GetLimit())}
	if ns := r.GetSinceNs(); ns != 0 {
		q.Since = time.Unix(0, ns)
	}
	if ns := r.GetUntilNs(); ns != 0 {
		q.Until = time.Unix(0, ns)
	}
	if kind := r.GetStepKind(); kind != "" {
		q.Match = func(r *tracking.Record) bool {
			return slices.ContainsFunc(r.Steps, func(st tracking.Step) bool { return st.Kind == kind })
		}
	}
	return q
}

// histories merges the histories of all live nodes, skipping nodes that do not respond.
func (v *View) histories(ctx context.Context, r *peerpb.HistoryRequest) (records []tracking.Record, truncated bool, err error) {
	lists := make([][]tracking.Record, 1)
	if lists[0], truncated, err = v.HistoryHere(ctx, r); err != nil {
		return nil, false, err
	}
	ctx, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()
	var mu sync.Mutex
	v.forEachPeer(func(node string) {
		list, more, err := v.historyOf(ctx, node, r)
		if err != nil {
			v.cfg.Log.Debug("cannot fetch another node's history", "of", node, "error", err)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		lists, truncated = append(lists, list), truncated || more
	})
	return tracking.Merge(lists...), truncated, nil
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
	return records, reply.GetTruncated(), json.Unmarshal(reply.GetJson(), &records)
}

// HistoryHere answers another node's query with the records of this node's own history.
func (v *View) HistoryHere(ctx context.Context, r *peerpb.HistoryRequest) (records []tracking.Record, truncated bool, err error) {
	if len(r.GetDescribe()) > 0 {
		records, err = v.describeHere(ctx, r.GetDescribe())
		return records, false, err
	}
	return v.cfg.History.Query(ctx, queryOf(r))
}
