//go:build linux

package regression

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

const differencesFile = "testdata/differences.yaml"

// difference is an entry in differencesFile.
type difference struct {
	Case string `yaml:"case"`
	// Corrects describes the release's wrong result.
	Corrects string `yaml:"corrects"`
	// Neighbor is a similar case, or a file that this case delivers, which was right and must stay so.
	Neighbor string `yaml:"neighbor"`
	Diff     string `yaml:"diff"`
}

// readDifferences returns the entries by case.
func readDifferences(t *testing.T) map[string]difference {
	t.Helper()
	var entries []difference
	readYAML(t, differencesFile, &entries)
	listed := map[string]difference{}
	for _, d := range entries {
		if d.Corrects == "" || d.Diff == "" {
			t.Fatalf("%s: %s needs corrects and diff", differencesFile, d.Case)
		}
		if _, ok := listed[d.Case]; ok {
			t.Fatalf("%s: %s is listed twice", differencesFile, d.Case)
		}
		listed[d.Case] = d
	}
	return listed
}

// A fix for one wrong input easily becomes a stricter rule for all. A neighbor shows where it stops.
func TestEveryCorrectionHasAnUnchangedNeighbor(t *testing.T) {
	rec, listed := readRecording(t), readDifferences(t)
	for _, d := range listed {
		if !d.hasNeighbor(rec, listed[d.Neighbor].Diff) {
			t.Errorf("%s: the neighbor of %s must be a case or a delivered file that is the same on %s and on main; got %q",
				differencesFile, d.Case, release.Version, d.Neighbor)
		}
	}
}

// hasNeighbor reports whether the release delivers the neighbor, and main must do the same.
func (d difference) hasNeighbor(rec recording, neighborsDiff string) bool {
	if other, isCase := rec.Cases[d.Neighbor]; isCase {
		return other.Arrived > 0 && neighborsDiff == ""
	}
	file := d.Neighbor + `: "`
	return strings.Contains("\n"+rec.Cases[d.Case].Lines, "\n"+file) && !strings.Contains(d.Diff, file)
}

func TestANeighborMustBeDeliveredAndUnchanged(t *testing.T) {
	rec := recording{Cases: map[string]result{
		"fixed": {Arrived: 2, Lines: "in/c: untouched\nout/a: \"a\"\nout/b: \"b\"\n"},
		"other": {Arrived: 1},
	}}
	listed := map[string]string{"fixed": "- out/b: \"b\"\n"}
	for neighbor, want := range map[string]bool{"other": true, "out/a": true, "": false, "fixed": false, "unknown": false, "out/b": false, "in/c": false} {
		d := difference{Case: "fixed", Neighbor: neighbor, Diff: listed["fixed"]}
		if got := d.hasNeighbor(rec, listed[neighbor]); got != want {
			t.Errorf("%q: got %t, want %t", neighbor, got, want)
		}
	}
}

var (
	errNothingArrived = errors.New("nothing arrives on the release, so the case proves nothing")
	errUnlisted       = errors.New("main behaves differently; repair it, or list the difference in " + differencesFile)
	errNotAsListed    = errors.New("the difference is not the one in " + differencesFile)
	errGone           = errors.New("the difference no longer occurs; remove it from " + differencesFile)
)

// judge returns nil if the outcomes differ exactly as listed.
func judge(release, main outcome, listed string) error {
	got := diff(release.lines, main.lines)
	switch {
	case release.arrived == 0:
		return fmt.Errorf("%w:\n%s", errNothingArrived, strings.Join(release.lines, "\n"))
	case got == listed:
		return nil
	case listed == "":
		return fmt.Errorf("%w:\n%s", errUnlisted, got)
	case got == "":
		return errGone
	}
	return fmt.Errorf("%w:\n%slisted:\n%s", errNotAsListed, got, listed)
}

// diff returns the lines that only the release has after "-", then those that only main has after "+".
func diff(release, main []string) string {
	var b strings.Builder
	for _, line := range subtract(release, main) {
		b.WriteString("- " + line + "\n")
	}
	for _, line := range subtract(main, release) {
		b.WriteString("+ " + line + "\n")
	}
	return b.String()
}

// subtract removes one line from a for each in b, and sorts the rest.
func subtract(a, b []string) []string {
	rest := slices.Sorted(slices.Values(a))
	for _, line := range b {
		if i := slices.Index(rest, line); i >= 0 {
			rest = slices.Delete(rest, i, i+1)
		}
	}
	return rest
}

func TestOnlyTheListedDifferencePasses(t *testing.T) {
	arrived := func(lines ...string) outcome { return outcome{lines: lines, arrived: len(lines)} }
	stuck := outcome{lines: []string{"in/a: untouched"}}
	for name, tt := range map[string]struct {
		release, main outcome
		listed        string
		want          error
	}{
		"equal":                    {arrived("a", "b"), arrived("b", "a"), "", nil},
		"listed":                   {arrived("a", "b"), arrived("a", "c"), "- b\n+ c\n", nil},
		"lost":                     {arrived("a", "b"), arrived("a"), "", errUnlisted},
		"duplicated":               {arrived("a"), arrived("a", "a"), "", errUnlisted},
		"more than listed":         {arrived("a", "b"), arrived("c"), "- b\n+ c\n", errNotAsListed},
		"less than listed":         {arrived("a", "b"), arrived("a"), "- b\n+ c\n", errNotAsListed},
		"no longer occurs":         {arrived("a"), arrived("a"), "+ c\n", errGone},
		"nothing arrives anywhere": {stuck, stuck, "", errNothingArrived},
	} {
		if err := judge(tt.release, tt.main, tt.listed); !errors.Is(err, tt.want) {
			t.Errorf("%s: got %v, want %v", name, err, tt.want)
		}
	}
}
