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

func TestMainDeliversWhatTheReleasesDid(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := newSuite(t, "main", testcluster.Current(t))
	unused := readDifferences(t)
	for _, r := range released.All {
		s.addRelease(t, r, unused)
	}
	for key := range unused {
		t.Errorf("%s lists %s for %s, which has no such case", differencesFile, key.name, key.version)
	}
	if len(s.comparisons) == 0 {
		t.Fatalf("no case matches %q", *only)
	}
	t.Logf("%d distinct cases for %d comparisons", len(s.node.runs), len(s.comparisons))
	s.run(t)
}

// addRelease adds a release's cases, and removes their entries from differences.
func (s *suite) addRelease(t *testing.T, r released.Release, differences map[caseOnRelease]string) {
	t.Helper()
	rec := readRecording(t, r)
	unused := maps.Clone(rec.Cases)
	for _, c := range casesOf(t, r, rec) {
		key := caseOnRelease{c.Name, r.Version}
		listed := differences[key]
		delete(differences, key)
		delete(unused, c.Name)
		if !isRunnable(t, r, c) {
			continue
		}
		recorded := rec.outcomeOf(t, r, c)
		s.add(t, r, c.onMain(r), recorded, listed)
		if c.Name == plantedBase {
			s.plantFaults(t, r, c, recorded)
		}
	}
	for name := range unused {
		t.Errorf("%s has a result for %s, which is no longer a case; restore the case, or record the release again", recordingFile(r), name)
	}
}

// casesOf returns the examples and ordinary cases that run on a release.
func casesOf(t *testing.T, r released.Release, rec recording) []testCase {
	t.Helper()
	tree := examplesOf(t, r)
	cases := append(exampleCases(t, r, tree, rec), ordinaryCases(t, r, tree)...)
	return slices.DeleteFunc(cases, func(c testCase) bool { return c.NotRun != "" })
}

func isSelected(c testCase) bool { return regexp.MustCompile(*only).MatchString(c.Name) }

// isRunnable reports whether a case is selected and has its programs. A missing one skips a subtest.
func isRunnable(t *testing.T, r released.Release, c testCase) bool {
	t.Helper()
	if !isSelected(c) {
		return false
	}
	program := c.missingProgram()
	if program != "" {
		t.Run(c.Name+"/"+r.Version, func(t *testing.T) { t.Skip("needs " + program) })
	}
	return program == ""
}
