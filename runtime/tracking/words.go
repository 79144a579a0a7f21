package tracking

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/search"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/searchable"
)

// maxLiterals limits how many of a search's literals are counted in the indexes.
const maxLiterals = 8

func (q *Query) words() search.Query {
	if q.Search != "" {
		return search.Parse(q.Search)
	}
	return search.Phrase(q.Text)
}

// needles returns the texts to look up in the indexes of the given parts. The words of a search may be in
// different segments, so only the rarest is looked up, and take checks the others.
func (f *finder) needles(ctx context.Context, parts []int) (needles []string, err error) {
	lists := f.words.Needles()
	if f.q.IDPrefix != "" {
		lists = slices.Insert(lists, 0, []string{search.IDNeedle(f.q.IDPrefix)})
	}
	if f.q.WithoutChecksum {
		lists = slices.Insert(lists, 0, []string{noChecksum})
	}
	switch len(lists) {
	case 0:
		return []string{""}, nil
	case 1:
		return lists[0], nil
	}
	counts := make([]int, min(len(lists), maxLiterals))
	for _, i := range parts {
		f.index, err = f.s.loadIndex(&f.parts[i], f.index)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return nil, fmt.Errorf("read %s: %w", f.parts[i].path, err)
		}
		for n := range counts {
			for _, needle := range lists[n] {
				counts[n] += bytes.Count(f.index, []byte(needle))
			}
		}
	}
	return lists[slices.Index(counts, slices.Min(counts))], nil
}

// fields returns the record's searchable fields.
func (r *Record) fields() (fields searchable.Fields) {
	fields.Identity(r.Message, r.Name, r.Key)
	fields.Properties(r.Context)
	for i := range r.Steps {
		r.Steps[i].addFields(&fields)
	}
	return fields
}

// addFields adds the step's searchable fields, other than the message's identity.
func (e *Entry) addFields(fields *searchable.Fields) {
	fields.Properties(e.Context)
	if written, ok := strings.CutPrefix(e.Text, WrittenPrefix); ok && e.Kind == Sent {
		fields.Delivery(written, "")
	}
	if e.Kind == Failed || e.Kind == Suspended {
		fields.Error(e.Text)
	}
	if hasRemark(e.Kind) {
		fields.Remark(e.Text)
	}
	if e.Receipt != nil {
		fields.Delivery("", e.Receipt.Answer)
		fields.Address(e.Receipt.Address)
	}
	if e.Receipt != nil && e.Receipt.Response != nil {
		fields.Checksum(e.Receipt.Response.SHA256)
	}
	for _, part := range e.checksums() {
		fields.Checksum(part.SHA256)
	}
}

func (e *Entry) checksums() []apitypes.Checksum {
	if e.Receipt != nil {
		return e.Receipt.Parts
	}
	return e.Parts
}

// lacksChecksum reports whether the step has received or sent content without recording its SHA-256.
func (e *Entry) lacksChecksum() bool {
	parts := e.checksums()
	isUnknown := func(c apitypes.Checksum) bool { return c.SHA256 == "" }
	return (e.Kind == Received || e.Kind == Sent) && (len(parts) == 0 || slices.ContainsFunc(parts, isUnknown))
}

// LacksChecksum reports whether the message has content that was received or sent without a recorded SHA-256.
func (r *Record) LacksChecksum() bool {
	return slices.ContainsFunc(r.Steps, func(e Entry) bool { return e.lacksChecksum() })
}
