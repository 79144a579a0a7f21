package files

import (
	"slices"
	"testing"
)

func TestDoneFilesIgnoreCase(t *testing.T) {
	for what, row := range map[string]struct {
		doneFile string
		there    []string
		taken    []string
		deleted  string // with a.edi
	}{
		"another case":            {"{{name}}.done", []string{"a.edi", "A.EDI.Done", "b.edi"}, []string{"a.edi"}, "A.EDI.Done"},
		"both cases":              {"{{name}}.done", []string{"a.edi", "a.edi.done", "A.edi.done"}, []string{"a.edi"}, "a.edi.done"},
		"of a file in its case":   {"{{name}}.done", []string{"A.edi", "A.edi.done", "a.edi"}, []string{"A.edi"}, "a.edi.done"},
		"by the stem":             {"{{stem}}.ok", []string{"a.edi", "A.OK"}, []string{"a.edi"}, "A.OK"},
		"one for all":             {"READY", []string{"a.edi", "ready"}, []string{"a.edi"}, ""},
		"left without their file": {"{{name}}.done", []string{"c.edi.DONE"}, nil, "a.edi.done"},
	} {
		t.Run(what, func(t *testing.T) {
			f := filter(t, func(s *Selection) { s.DoneFile, s.IgnoreCase = row.doneFile, true })
			var taken []string
			for _, n := range f.Sift("in", row.there, nil) {
				if n.Rejected == "" {
					taken = append(taken, n.Path[len("in/"):])
				}
			}
			if !slices.Equal(taken, row.taken) {
				t.Errorf("of %q %q are taken, want %q", row.there, taken, row.taken)
			}
			want := row.deleted
			if want != "" {
				want = "in/" + want
			}
			if got := f.DoneFile("in/a.edi"); got != want {
				t.Errorf("with a.edi %q goes, want %q", got, want)
			}
		})
	}
}
