//go:build linux

package regression

import (
	"flag"
	"maps"
	"regexp"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

var only = flag.String("cases", "", "run only the cases whose names match this regular expression")

// release is the one that main is compared with.
var release = released.Latest()

// releaseDefaults is the defaults line with which the release runs every case.
const releaseDefaults = "0.8"

func TestMainDeliversWhatTheReleaseDid(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := newSuite(t, "main", testcluster.Current(t))
	rec, differences := readRecording(t), readDifferences(t)
	unused := maps.Clone(rec.Cases)
	for _, c := range allCases(t, rec) {
		delete(unused, c.Name)
		if !isRunnable(t, c) {
			continue
		}
		recorded := rec.outcomeOf(t, c)
		s.add(t, c, recorded, differences[c.Name].Diff)
		if c.Name == plantedBase {
			s.plantFaults(t, c, recorded)
		}
	}
	for name := range differences {
		if _, ok := rec.Cases[name]; !ok {
			t.Errorf("%s lists %s, which is not a case", differencesFile, name)
		}
	}
	for name := range unused {
		t.Errorf("%s has a result for %s, which is no longer a case; restore the case, or record the release again", recordingFile, name)
	}
	if len(s.comparisons) == 0 {
		t.Fatalf("no case matches %q", *only)
	}
	s.run(t)
}

// allCases returns the release's examples that can be run, and the ordinary cases.
func allCases(t *testing.T, rec recording) []testCase {
	t.Helper()
	tree := releaseTree(t)
	cases := append(exampleCases(t, tree, rec), ordinaryCases(t, readExamples(t, tree))...)
	return slices.DeleteFunc(cases, func(c testCase) bool { return c.NotRun != "" })
}

func isSelected(c testCase) bool { return regexp.MustCompile(*only).MatchString(c.Name) }

// isRunnable reports whether a case is selected and has its programs. A missing one skips a subtest.
func isRunnable(t *testing.T, c testCase) bool {
	t.Helper()
	if !isSelected(c) {
		return false
	}
	program := c.missingProgram()
	if program != "" {
		t.Run(c.Name, func(t *testing.T) { t.Skip("needs " + program) })
	}
	return program == ""
}
