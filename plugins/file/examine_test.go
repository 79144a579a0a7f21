package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/filetest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func mustSay(t *testing.T, x *adapterpb.Examination, all ...string) {
	t.Helper()
	for _, want := range all {
		if !strings.Contains(filetest.Findings(x), want) {
			t.Errorf("no finding contains %q:\n%s", want, filetest.Findings(x))
		}
	}
}

func TestExamineListsAcceptedAndRejectedFiles(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"a.edi", "b.edi", "c.txt", "d.part", ".mounted"} {
		write(t, dir, name, "five!")
	}
	if err := os.Symlink("a.edi", filepath.Join(dir, "link.edi")); err != nil {
		t.Fatal(err)
	}
	props := map[string]any{"directory": dir, "pattern": "*.edi", "exclude": []string{"b*"}, "marker": ".mounted", "claim": true, "after_delivery": "move", "move_to": "done"}
	mustSay(t, adaptertest.Examine(t, adapter(), true, props), "list: 1 of 6", "take a.edi 5", `["b.edi"]: exclude "b*"`,
		`["c.txt"]: pattern`, `["d.part"]: still being written: name ends in .part`, "the marker file, or not a regular file", "move_to: "+dir+"/done", "picked up only after")
	if left := names(t, dir); len(left) != 6 {
		t.Errorf("there are %q", left)
	}
}

func TestExamineReportsProblems(t *testing.T) {
	dir := t.TempDir()
	missing := filepath.Join(dir, "missing")
	for what, c := range map[string]struct {
		receive bool
		props   map[string]any
		want    string
	}{
		"no directory":          {true, map[string]any{"directory": missing}, "no such file"},
		"not mounted":           {true, map[string]any{"directory": dir, "marker": ".mounted"}, "check that its file system is mounted"},
		"no directory to write": {false, map[string]any{"directory": missing + "/{{now:2006}}"}, "no such file"},
	} {
		x := adaptertest.Examine(t, adapter(), c.receive, c.props)
		steps := x.GetSteps()
		if len(steps) == 0 || !strings.Contains(steps[len(steps)-1].GetProblem(), c.want) {
			t.Errorf("%s: no problem with %q:\n%s", what, c.want, filetest.Findings(x))
		}
	}
	mustSay(t, adaptertest.Examine(t, adapter(), false, map[string]any{"directory": missing, "create_directories": true}), "would be created")
	mustSay(t, adaptertest.Examine(t, adapter(), false, map[string]any{"directory": dir}), "directory: "+dir+" exists")
	if left := names(t, dir); len(left) != 0 {
		t.Errorf("there are %q", left)
	}
}

func TestWriteTestCleansUp(t *testing.T) {
	dir := t.TempDir()
	mustSay(t, adaptertest.ExamineWriting(t, adapter(), map[string]any{"directory": dir}), "write test: wrote ", "removed it")
	if left := names(t, dir); len(left) != 0 {
		t.Errorf("left is %q", left)
	}
}
