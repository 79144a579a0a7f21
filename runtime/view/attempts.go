package view

import (
	"context"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// An item gets its message ID before its steps run, but the ledger learns it only with the intent. If the node
// stops in between, the item is received again under another ID, and the first one was only an attempt.

const (
	reasonNotSent  = "it was interrupted before it was routed, for example because a node stopped. Its source or its sender still has it"
	reasonReceived = "it was interrupted before it was routed, and its item was received again"
	// keyLookupSize is the number of keys per query. It is below tracking.MaxLimit, since a key can have several messages.
	keyLookupSize = 2000
)

// beforeIntent has the kinds of the steps that are recorded before the intent is committed.
var beforeIntent = []string{tracking.Received, tracking.Counted, tracking.Processed, tracking.Dropped, tracking.Routed, tracking.Unexamined}

// wasNeverSent reports whether a message that the ledger lacks never had an intent, without which nothing is
// sent. The journal has a row for every message that had one, and the record includes those rows.
func (x *items) wasNeverSent(r *tracking.Record) bool {
	progressed := slices.ContainsFunc(r.Steps, func(e tracking.Entry) bool { return !slices.Contains(beforeIntent, e.Kind) })
	if progressed || containerOf(r) != "" || x.journal() == nil || x.deployment == nil {
		return false
	}
	location, deployed := x.deployment.ReceiveLocations[r.Location]
	if !deployed || location.Delivery == config.AtLeastOnce || x.journal().Through().Before(r.Last) {
		return false
	}
	return !slices.ContainsFunc(x.journal().Gaps(r.First, time.Now()), func(g journal.Gap) bool {
		return g.Location == "" || g.Location == r.Location
	})
}

// sourceKey identifies an item among all locations.
type sourceKey struct{ location, key string }

func sourceKeyOf(m *api.Message) sourceKey { return sourceKey{m.Location, m.Key} }

// sameItems returns the records since a time, which may be zero, that have the key of one of the messages.
func (v *View) sameItems(ctx context.Context, messages []api.Message, since time.Time) (clusterPage, error) {
	request := requestOf(&api.MessageFilter{Since: since})
	request.Limit = tracking.MaxLimit
	for i := range messages {
		if messages[i].Key != "" {
			request.Keys = append(request.Keys, messages[i].Key)
		}
	}
	if len(request.Keys) == 0 {
		return clusterPage{}, nil
	}
	return v.wholeHistories(ctx, request)
}

// linkAttempts names the message that each attempt's item has become, if it was received again.
func (x *items) linkAttempts(ctx context.Context, attempts []*api.Message) {
	for some := range slices.Chunk(attempts, keyLookupSize) {
		var messages []api.Message
		since := time.Now()
		for _, m := range some {
			messages = append(messages, *m)
			if m.Since.Before(since) {
				since = m.Since
			}
		}
		page, err := x.v.sameItems(ctx, messages, since)
		if err != nil { // the attempts stay in the list
			x.v.cfg.Log.Debug("cannot search for the messages of interrupted attempts", "error", err)
		}
		byKey := map[sourceKey][]*tracking.Record{} // newest first
		for i := range page.Records {
			r := &page.Records[i]
			key := sourceKey{r.Location, r.Key}
			byKey[key] = append(byKey[key], r)
		}
		for _, m := range some {
			linkAttempt(m, byKey[sourceKeyOf(m)])
		}
	}
}

// linkAttempt takes the records with the attempt's key, newest first.
func linkAttempt(m *api.Message, records []*tracking.Record) {
	for _, r := range records {
		if m.Received != nil && r.ReceivedAt().After(*m.Received) {
			m.ReplacedBy = r.Message
			m.Reason = reasonReceived
		}
	}
}

// setNotSent gives a message the state of an attempt.
func setNotSent(m *api.Message) {
	m.State = apitypes.MessageNotSent
	m.Reason = reasonNotSent
}
