// Package feed divides the journal into chunks for readers outside the cluster.
//
// A reader may repeat a request on another node, and must get the same chunks. So only the journal's
// content ends a chunk: a number of records, a new day, the end of a cluster, or a cut. A cut is a record
// that a node commits when a reader would otherwise have to wait for one of the others.
package feed

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

const (
	// CutKind is the kind of the event that ends a chunk. It is never shown.
	CutKind = "feed-cut"
	// chunkRecords ends a chunk. Changing it repeats or skips records in readers that download a chunk again.
	chunkRecords = 1000
	// pageRecords ends a page. It counts the records that the reader does not get, too.
	pageRecords = 5000
	cutTimeout  = 2 * time.Second
)

// Feed serves one reader's request.
type Feed struct {
	Journal *journal.Store
	// Commit returns once this node's journal has the records.
	Commit func(context.Context, ...*journalpb.Record) error
	// Convert fills in a record for the reader, or returns false to leave it out.
	Convert func(journal.Stored, *apitypes.JournalRecord) bool
}

// Page returns the chunks after a position. "" is the start of the journal.
func (f Feed) Page(ctx context.Context, after string) (*apitypes.JournalPage, error) {
	p, err := f.read(ctx, after)
	if err == nil && !p.page.More && len(p.open) > 0 && f.cut(ctx) == nil {
		p, err = f.read(ctx, after)
	}
	if err != nil {
		return nil, err
	}
	return &p.page, nil
}

// cut fails without a quorum. The open chunk then waits for a later request.
func (f Feed) cut(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, cutTimeout)
	defer cancel()
	event := &pb.Event{Kind: CutKind}
	return f.Commit(ctx, &journalpb.Record{AtNs: time.Now().UnixNano(), Kind: &journalpb.Record_Event{Event: event}})
}

func (f Feed) read(ctx context.Context, after string) (*pager, error) {
	p := &pager{reader: f.Journal.Reader(), convert: f.Convert, page: apitypes.JournalPage{Chunks: []apitypes.JournalChunk{}}}
	spans := p.reader.Spans()
	if len(spans) == 0 {
		return nil, apitypes.Unavailable("this node has no journal yet; try again")
	}
	at := journal.Position{Cluster: spans[0].Cluster, Index: spans[0].After}
	var err error
	if after != "" {
		at, p.skip, err = parse(after)
	}
	if err == nil {
		err = p.run(ctx, at)
	}
	if errors.Is(err, errHole) && len(p.page.Chunks) > 0 { // the next request reports it
		p.page.More = true
		err = nil
	}
	return p, err
}

// pager builds one page.
type pager struct {
	reader  *journal.Reader
	convert func(journal.Stored, *apitypes.JournalRecord) bool
	skip    bool
	page    apitypes.JournalPage
	scanned int

	// open has the records of the chunk that has not ended yet. last is the position of its last one.
	open []apitypes.JournalRecord
	date string
	last journal.Position
}

func (p *pager) run(ctx context.Context, at journal.Position) error {
	spans := p.reader.Spans()
	newest := spans[len(spans)-1].Cluster
	if at.Cluster != newest && !ledger.Succeeds(newest, at.Cluster) {
		return apitypes.Conflict("position %s belongs to another cluster than %s; check the address, or start again without a position", format(at), newest)
	}
	p.page.Next = format(at)
	var previous *journalpb.Span // the latest one that does not start after at
	for _, span := range spans {
		order := ledger.CompareClusters(span.Cluster, at.Cluster)
		if order > 0 || order == 0 && span.After > at.Index {
			if err := p.cross(at, previous, span); err != nil {
				return err
			}
			at = journal.Position{Cluster: span.Cluster, Index: span.After}
		}
		previous = span
		if span.Cluster != at.Cluster || span.Through <= at.Index {
			continue
		}
		if err := p.readSpan(ctx, at, span.Through); err != nil || p.page.More {
			return err
		}
		at.Index = span.Through
	}
	return nil
}

// readSpan adds the entries up to an index, or until the page is full.
func (p *pager) readSpan(ctx context.Context, at journal.Position, through uint64) error {
	inEntry := 0
	for s, err := range p.reader.Read(ctx, at, through) {
		if err != nil {
			return apitypes.Unavailable("cannot read the journal: %v", err)
		}
		if s.Index != at.Index {
			date := s.At().Format(time.DateOnly)
			if len(p.open) == 0 || len(p.open) >= chunkRecords || date != p.date || s.GetEvent().GetKind() == CutKind {
				p.closeChunk(at)
				p.date = date
				if p.page.More = p.scanned >= pageRecords; p.page.More {
					return nil
				}
			}
			at = s.Position
			inEntry = 0
		}
		p.scanned++
		inEntry++
		record := apitypes.JournalRecord{ID: fmt.Sprintf("%s:%d", format(at), inEntry), At: s.At()}
		if s.GetEvent().GetKind() != CutKind && p.convert(s, &record) {
			p.open = append(p.open, record)
			p.last = at
		}
	}
	if len(p.open) == 0 {
		p.page.Next = format(journal.Position{Cluster: at.Cluster, Index: through})
	}
	return nil
}

// closeChunk ends the open chunk, if there is one, and lets the next page start after a position.
func (p *pager) closeChunk(next journal.Position) {
	if len(p.open) > 0 {
		p.page.Chunks = append(p.page.Chunks, apitypes.JournalChunk{ID: format(p.last), Date: p.date, Records: slices.Clip(p.open)})
	}
	p.open = nil
	p.page.Next = format(next)
}

var errHole = errors.New("missing entries")

// cross moves from a position to the start of the next span, with a chunk that describes the gap.
// previous is the span before that one, or nil.
func (p *pager) cross(at journal.Position, previous, next *journalpb.Span) error {
	gap := &apitypes.JournalGap{Cause: "restore", To: time.UnixMilli(next.StartMs).UTC()}
	if previous != nil {
		gap.From = time.UnixMilli(previous.EndMs).UTC()
	}
	// A successor continues from some entry of its predecessor. A reader who has that entry misses nothing.
	succeeds := previous != nil && previous.Cluster == at.Cluster && next.Cluster != at.Cluster && at.Index >= next.After
	switch {
	case succeeds:
	case p.skip:
		p.skip = false
		gap.Cause = "skipped"
	default:
		return errors.Join(errHole, p.explainHole(gap))
	}
	p.closeChunk(at)
	p.last = journal.Position{Cluster: next.Cluster, Index: next.After}
	p.date = gap.To.Format(time.DateOnly)
	p.open = []apitypes.JournalRecord{{ID: format(p.last) + ":0", At: gap.To, Gap: gap}}
	p.closeChunk(p.last)
	return nil
}

func (p *pager) explainHole(gap *apitypes.JournalGap) error {
	what := "the records before " + gap.To.Format(time.RFC3339) + " have expired or are missing on this node"
	if !gap.From.IsZero() {
		what = "this node's journal lacks the records from " + gap.From.Format(time.RFC3339) + " to " + gap.To.Format(time.RFC3339)
	}
	return apitypes.Conflict("%s; try another node, or continue without them at position %s", what, p.page.Next+skipSuffix)
}
