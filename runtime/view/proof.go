package view

import (
	"context"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/runtime/internal/outcome"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// journal returns the request's reader, or nil if the node has no journal.
func (x *items) journal() *journal.Reader {
	if x.reader == nil && x.v.cfg.Journal != nil {
		x.reader = x.v.cfg.Journal.Reader()
	}
	return x.reader
}

// addProof adds the receipts and outcomes that the journal has and the records lack. known has the
// ledger's items, by message ID.
func (x *items) addProof(ctx context.Context, records []tracking.Record, known map[string]ledger.Item) {
	proofs := map[string]*outcome.Proof{}
	q := journal.Query{Since: time.Now()}
	for i := range records {
		r := &records[i]
		fate := known[r.Message].Fate
		hasOpenParts := fate.GetParts().IsSplit() && (fate.GetState() == pb.Fate_INTENDED || fate.GetState() == pb.Fate_SUSPENDED)
		if r.Message == "" || hasOpenParts || !outcome.NeedsProof(r.Steps) {
			continue
		}
		proofs[r.Message] = &outcome.Proof{}
		q.Keys = append(q.Keys, r.Message, journal.PartsOf+r.Message)
		if since := earliestRowOf(r.Message); since.Before(q.Since) {
			q.Since = since
		}
	}
	if len(proofs) == 0 || x.journal() == nil {
		return
	}
	for row, err := range x.journal().Latest(ctx, q) {
		if err != nil { // the outcomes stay unknown
			x.v.cfg.Log.Debug("cannot read the journal", "error", err)
			return
		}
		if p := proofs[row.GetDelivery().GetMessage()]; p != nil {
			p.Add(row.Record)
		}
		if p := proofs[row.GetDelivery().GetPartOf()]; p != nil {
			p.AddPart(row.Record)
		}
	}
	renames := x.v.renames()
	for i := range records {
		if r := &records[i]; proofs[r.Message] != nil {
			proofs[r.Message].Complete(r)
			r.Location = currentLocation(r, renames)
		}
	}
}

// proven is addProof without the records that then have no steps.
func (x *items) proven(ctx context.Context, records []tracking.Record) []tracking.Record {
	x.addProof(ctx, records, x.find(records))
	return slices.DeleteFunc(records, func(r tracking.Record) bool { return len(r.Steps) == 0 })
}

// earliestRowOf returns a time before all rows of a message. Its ID can have the time of a broker's clock.
func earliestRowOf(message string) time.Time {
	id, err := uuid.Parse(message)
	if err != nil || id.Version() != 7 {
		return time.Time{}
	}
	return time.Unix(id.Time().UnixTime()).Add(-24 * time.Hour)
}

// addCarriers adds a record for each message that delivers one of the batches and that only the journal knows.
func (x *items) addCarriers(ctx context.Context, records []tracking.Record, batches []string, since time.Time) []tracking.Record {
	if x.journal() == nil {
		return records
	}
	q := journal.Query{Since: since}
	for _, batch := range batches {
		q.Keys = append(q.Keys, journal.CarriersOf+batch)
	}
	for row, err := range x.journal().Latest(ctx, q) {
		if err != nil {
			x.v.cfg.Log.Debug("cannot read the journal", "error", err)
			break
		}
		id := row.GetDelivery().GetMessage()
		if !slices.ContainsFunc(records, func(r tracking.Record) bool { return r.Message == id }) {
			records = append(records, tracking.Record{Message: id})
		}
	}
	return records
}
