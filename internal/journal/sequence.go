package journal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
)

// ErrMissing means that the node does not have some of the entries that were asked for.
var ErrMissing = errors.New("the journal on this node lacks entries")

// Read iterates over the records of a cluster's entries with after.Index < index <= through, in the
// order of their commits. It leaves out repeats, so every node that has the entries returns the same.
// It fails with [ErrMissing] before the first record unless [Reader.Spans] has all of them.
func (r *Reader) Read(ctx context.Context, after Position, through uint64) iter.Seq2[Stored, error] {
	return func(yield func(Stored, error) bool) {
		wanted := &journalpb.Span{Cluster: after.Cluster, After: after.Index, Through: through}
		if missing := r.Spans().Lacks(wanted); len(missing) > 0 {
			yield(Stored{}, fmt.Errorf("%w %d to %d", ErrMissing, missing[0].After+1, missing[0].Through))
			return
		}
		for after.Index < through {
			records, next, err := r.readFrom(ctx, after, through)
			if err != nil {
				yield(Stored{}, err)
				return
			}
			for _, record := range records {
				if !yield(record, nil) {
					return
				}
			}
			after.Index = next
		}
	}
}

// readFrom is Read for one block, which ends at the index next.
func (r *Reader) readFrom(ctx context.Context, after Position, through uint64) (records []Stored, next uint64, _ error) {
	b, err := r.blockAfter(after)
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return nil, 0, err
	}
	records = slices.DeleteFunc(slices.Clone(b.records), func(s Stored) bool { return s.Index <= after.Index || s.Index > through })
	records, err = r.withoutRepeats(ctx, records)
	return records, b.span().Through, err
}

// blockAfter returns a block with the entry that follows a position.
func (r *Reader) blockAfter(p Position) (*block, error) {
	has := func(s *journalpb.Span) bool {
		return s.Cluster == p.Cluster && s.After <= p.Index && p.Index < s.Through
	}
	for _, b := range r.unwritten {
		if has(b.span()) {
			return b, nil
		}
	}
	for _, g := range r.segments {
		if !slices.ContainsFunc(g.summary.GetSpans(), has) {
			continue
		}
		index, err := r.index(g)
		if err != nil {
			return nil, err
		}
		for _, e := range index {
			if slices.ContainsFunc(e.GetSummary().GetSpans(), has) {
				return r.block(g, e)
			}
		}
	}
	return nil, fmt.Errorf("%w after %d; try again", ErrMissing, p.Index)
}

// withoutRepeats removes the records that an earlier entry has too. A repeat has the same time.
func (r *Reader) withoutRepeats(ctx context.Context, records []Stored) ([]Stored, error) {
	if len(records) == 0 {
		return nil, nil
	}
	first := map[string]Position{}
	var earliest, latest int64
	for _, s := range records {
		first[string(s.raw)] = s.Position
		earliest = earlier(earliest, s.GetAtNs())
		latest = max(latest, s.GetAtNs())
	}
	for s, err := range r.Latest(ctx, Query{Since: time.Unix(0, earliest), Until: time.Unix(0, latest+1)}) {
		if err != nil {
			return nil, err
		}
		if _, wanted := first[string(s.raw)]; wanted {
			first[string(s.raw)] = s.Position
		}
	}
	return slices.DeleteFunc(records, func(s Stored) bool { return first[string(s.raw)] != s.Position }), nil
}
