package jq

import (
	"cmp"
	"slices"

	"github.com/itchyny/gojq"
)

// gojq's formats and interpolated strings call its own functions, and not those of core.jq.

// ownFormat returns the replacement of a format such as @json, or nil if it needs none.
func ownFormat(format string) *gojq.Query {
	switch {
	case format == "@text":
		return call("tostring")
	case format == "@json":
		return call("tojson")
	case isRowFormat(format):
		return pipe(call("_cells"), &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeFormat, Format: format}})
	}
	return nil
}

// useOwnFormat formats the interpolated values of a string before gojq does.
func useOwnFormat(s *gojq.String) {
	format := cmp.Or(s.Format, "@text")
	if ownFormat(format) == nil {
		return
	}
	s.Format = ""
	for i, piece := range s.Queries {
		if piece.Term.Str == nil {
			s.Queries[i] = &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeQuery, Query: pipe(piece, ownFormat(format))}}
		}
	}
}

func isRowFormat(format string) bool { return format == "@csv" || format == "@tsv" }

func writesRows(query *gojq.Query) bool {
	return slices.ContainsFunc(find[*gojq.Term](query), func(t *gojq.Term) bool { return isRowFormat(t.Format) }) ||
		slices.ContainsFunc(find[*gojq.String](query), func(s *gojq.String) bool { return isRowFormat(s.Format) })
}
