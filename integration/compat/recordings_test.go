package compat

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/released"
)

var record = flag.String("record", "", "make TestRecordings record this released `version`")

func apiFile(r released.Release) string     { return "testdata/api/" + r.Version + ".txt" }
func surfaceFile(r released.Release) string { return "testdata/surface/" + r.Version + ".txt" }

// TestRecordings builds the latest release, and confirms its recordings. With -record, it writes them.
func TestRecordings(t *testing.T) {
	r := released.Latest()
	if !slices.ContainsFunc(released.ToBuild(t, *record), func(b released.Release) bool { return b.Version == r.Version }) {
		t.Fatalf("only the latest release, %s, has recordings here", r.Version)
	}
	recordOrConfirm(t, apiFile(r), released.Run(t, "", "env", "GOGC=400", buildAPICheck(t), "record", r.Source(t)))
	recordOrConfirm(t, surfaceFile(r), surfaceOf(t, r))
}

func recordOrConfirm(t *testing.T, file, actual string) {
	t.Helper()
	if *record != "" {
		if err := os.WriteFile(file, []byte(actual), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if recorded := readFile(t, file); recorded != actual {
		t.Errorf("%s does not match the release; use -record to update it\nonly recorded:\n%sonly in the release:\n%s",
			file, linesOnlyIn(recorded, actual), linesOnlyIn(actual, recorded))
	}
}

func linesOnlyIn(text, other string) string {
	others := slices.Collect(strings.Lines(other))
	lines := slices.DeleteFunc(slices.Collect(strings.Lines(text)), func(line string) bool { return slices.Contains(others, line) })
	return strings.Join(lines, "")
}
