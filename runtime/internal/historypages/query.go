package historypages

import (
	"time"

	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// Answer is one node's result for a query.
type Answer struct {
	Records []tracking.Record
	// Truncated means that further records match.
	Truncated bool
	// Coverage is as in peerpb.HistoryReply.
	Coverage []byte
}

// QueryOf returns the part of a request that a store can apply without the ledger.
func QueryOf(r *peerpb.HistoryRequest) tracking.Query {
	q := tracking.Query{Message: r.GetMessage(), Location: r.GetLocation(), Limit: int(r.GetLimit()), Text: r.GetText(), Search: r.GetSearch(), ByArrival: r.GetByArrival()}
	q.Keys = r.GetKeys()
	q.IDPrefix, q.WithoutChecksum = r.GetIdPrefix(), r.GetWithoutChecksum()
	if q.Text == q.IDPrefix { // release 0.8.0 repeats the prefix there, which may be too short for a search
		q.Text = ""
	}
	if ns := r.GetSinceNs(); ns != 0 {
		q.Since = time.Unix(0, ns)
	}
	if ns := r.GetUntilNs(); ns != 0 {
		q.Until = time.Unix(0, ns)
	}
	return q
}
