package files

import (
	"strings"
	"testing"
	"time"
)

func TestOmittedSeparatesPendingFromUnwantedFiles(t *testing.T) {
	f, err := Selection{Pattern: "*.edi", Exclude: []string{"test*"}, MaxSize: 10, DoneFile: "{{name}}.ok", Sort: SortName}.Filter()
	if err != nil {
		t.Fatal(err)
	}
	names := []string{"a.edi", "a.edi.ok", "b.edi", "c.edi.part", "readme.txt", "notes.tmp", "test1.edi"}
	for _, n := range f.Sift("", names, nil) {
		if n.Rejected == "" {
			f.Rejects(File{Name: n.Path, Size: 11}, time.Now())
		}
	}
	want := map[string]string{ // empty: not wanted
		"a.edi": "larger than max_size", "b.edi": "done file", "c.edi.part": "abandoned by its writer",
		"a.edi.ok": "", "readme.txt": "", "notes.tmp": "",
	}
	for x := range f.Omitted() {
		reason, known := want[x.Name]
		if !known || x.Unwanted != (reason == "") || !strings.Contains(x.Reason, reason) {
			t.Errorf("%+v, want %q", x, reason)
		}
		delete(want, x.Name)
	}
	if len(want) > 0 {
		t.Errorf("not reported: %v", want)
	}
	for x := range f.Omitted() {
		t.Errorf("reported again without another listing: %+v", x)
	}
}
