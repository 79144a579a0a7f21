package journal

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
)

// Export writes the wanted blocks for [Store.Import], the newest segment first. nil wants all.
// It skips the blocks that it cannot read, and then returns an [UnreadableError] for the first.
func (r *Reader) Export(ctx context.Context, w io.Writer, wanted *journalpb.Wanted) error {
	except := Join(wanted.GetExcept())
	isWanted := func(s *journalpb.Summary) bool {
		return slices.ContainsFunc(s.GetSpans(), func(span *journalpb.Span) bool {
			return span.EndMs >= wanted.GetSinceMs() && len(except.Lacks(span)) > 0
		})
	}
	for _, b := range r.unwritten {
		if isWanted(b.summary) {
			if _, err := w.Write(b.encode()); err != nil {
				return err
			}
		}
	}
	newestFirst := func(a, b *segment) int { return cmp.Compare(endOf(b), endOf(a)) }
	var unreadable error
	for _, g := range slices.SortedFunc(slices.Values(r.segments), newestFirst) {
		if !isWanted(g.summary) {
			continue
		}
		readErr, writeErr := r.exportSegment(g, w, isWanted)
		if err := cmp.Or(writeErr, ctx.Err()); err != nil {
			return err
		}
		unreadable = cmp.Or(unreadable, readErr)
	}
	if unreadable != nil {
		return UnreadableError{unreadable}
	}
	return nil
}

// UnreadableError means that an export is usable, but lacks some blocks.
type UnreadableError struct{ error }

func (e UnreadableError) Unwrap() error { return e.error }

func (r *Reader) exportSegment(g *segment, w io.Writer, isWanted func(*journalpb.Summary) bool) (readErr, writeErr error) {
	index, readErr := r.index(g)
	for _, e := range slices.Backward(index) {
		if !isWanted(e.GetSummary()) {
			continue
		}
		frame, err := g.frame(e)
		if err != nil {
			readErr = r.explain(g, err)
			continue
		}
		if _, err := w.Write(frame); err != nil {
			return nil, err
		}
	}
	return readErr, nil
}

// Import stores the entries of an export that the store lacks. It keeps what it has read before an error.
func (s *Store) Import(r io.Reader) error {
	return s.importWhile(r, nil, func(*journalpb.Span) bool { return true })
}

// importWhile is Import without the entries in except. It stops at the first span that is not wanted.
func (s *Store) importWhile(r io.Reader, except Spans, wants func(*journalpb.Span) bool) error {
	in := importer{store: s}
	have := Join(s.Stats().Spans, except)
	buffered := bufio.NewReader(r)
	for {
		b, _, err := readBlock(buffered)
		if errors.Is(err, io.EOF) || err == nil && !wants(b.span()) {
			return in.flush()
		}
		if err != nil {
			return errors.Join(err, in.flush())
		}
		for _, missing := range have.Lacks(b.span()) {
			if err := in.add(newBlock(missing, b.records, b.summary.Exemptions)); err != nil {
				return err
			}
			have = Join(have, []*journalpb.Span{missing})
		}
	}
}

// importer writes whole segments, so that it needs one sync for many blocks.
type importer struct {
	store   *Store
	segment *segment // nil if there is no data
	data    []byte
}

func (in *importer) add(b *block) error {
	_, retention := in.store.state()
	if in.segment != nil && in.segment.isFullFor(b, retention.WithDefaults().MaxBytes) {
		if err := in.flush(); err != nil {
			return err
		}
	}
	if in.segment == nil {
		in.segment = in.store.newSegment()
	}
	frame := b.encode()
	in.segment = in.segment.with(b, int64(len(frame)))
	in.data = append(in.data, frame...)
	return nil
}

func (in *importer) flush() error {
	g, data := in.segment, in.data
	if g == nil {
		return nil
	}
	in.segment = nil
	in.data = data[:0]
	if err := writeAt(g.path, 0, data); err != nil {
		return errors.Join(err, g.remove())
	}
	in.store.put(g.closed(), nil)
	in.store.noteChange()
	return nil
}
