package search

import (
	"slices"
	"strings"
	"testing"
)

func TestMatches(t *testing.T) {
	fields := []Field{{Value: `in\ACME_Größe_1002 (1).csv`}, {Value: "550 Permission\ndenied"}}
	for text, want := range map[string]bool{
		"acme*1002*": true, "1002*acme": false, "acme*denied": false, "*": true,
		"GRÖ?E": true, "gr?e": false, "a.me": false, "(1)": true, `in\*.csv`: true,
		"denied  acme": true, "denied globex": false,
		`"permission denied"`: true, `"denied permission"`: false, `"acme*"`: false, `"550 perm`: true,
		"\xff[": false,
	} {
		if got := Parse(text).Matches(fields); got != want {
			t.Errorf("%q: got %t, want %t", text, got, want)
		}
	}
}

const (
	uuid  = "01a4711b-2027-7000-8000-00000000abcd"
	batch = "20270302-081500-k7q2m4x6p3ab"
)

func TestKinds(t *testing.T) {
	for _, c := range []struct {
		field         Field
		finds, misses []string
	}{
		{
			Field{Value: "order-" + uuid + ".xml"},
			[]string{"order", ".xml", "01A4711B", "01a4711b-20", uuid, "der-01a4711b", "order-" + uuid + ".xml", "01a4711b*.xml", "order*xml"},
			[]string{"4711", "01a4711", "2027-7000", "abcd.xml", "order*4711", "*4711*"},
		},
		{Field{Value: "batch " + batch}, []string{batch, "20270302", "20270302-0815"}, []string{"1500", "2027", "k7q2m4x6"}},
		{Field{Value: uuid + batch + uuid}, []string{batch + uuid}, []string{"1500", "4711"}},
		{Field{Value: "invoice-20270302.csv"}, []string{"20270302", "invoice-20270302", "0302"}, nil},
		{Field{Value: uuid, Kind: Verbatim}, []string{uuid, "4711", "01a4711b"}, nil},
		{Field{Value: "<A.4711@host>", Kind: Whole}, []string{"a.4711@host", "<a.4711@host>"}, []string{"4711", "a.4711*", "*"}},
		{Field{Value: "4711", Kind: Whole}, nil, []string{"4711", "<>"}},
	} {
		for _, text := range slices.Concat(c.finds, c.misses) {
			if got, want := Parse(text).Matches([]Field{c.field}), slices.Contains(c.finds, text); got != want {
				t.Errorf("%q in %+v: got %t, want %t", text, c.field, got, want)
			}
		}
	}
}

func FuzzEveryMatchHasItsNeedles(f *testing.F) {
	f.Add("a-"+uuid, "a-01a4711b*", 0)
	f.Add("İ\x00"+batch, batch, 0)
	f.Add(`"ETag"`, "etag", 2)
	f.Fuzz(func(t *testing.T, value, text string, kind int) {
		field, q := Field{Value: value, Kind: Kind(kind)}, Parse(text)
		encoded := string(field.Append(nil))
		if strings.ContainsAny(encoded, "\x00\n") {
			t.Errorf("%q has a separator", encoded)
		}
		for _, needles := range q.Needles() {
			if q.Matches([]Field{field}) && !slices.ContainsFunc(needles, func(n string) bool { return strings.Contains(encoded, n) }) {
				t.Errorf("%q has none of %q", encoded, needles)
			}
		}
	})
}
