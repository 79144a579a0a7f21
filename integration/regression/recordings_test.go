//go:build linux

package regression

import (
	"flag"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

var record = flag.String("record", "", "make TestRecordings record this released `version`, or all")

// recording holds everything that the suite needs from a release's programs.
type recording struct {
	Cases map[string]result `yaml:"cases"`
	// Applications has the files that fairlead init creates, by recipe and path.
	Applications map[string]map[string]string `yaml:"applications,omitempty"`
}

// result is the outcome of one case on a release.
type result struct {
	// Case is the fingerprint of the case that was run.
	Case    string `yaml:"case"`
	Arrived int    `yaml:"arrived"`
	Lines   string `yaml:"lines"`
}

func recordingFile(r released.Release) string { return "testdata/recorded/" + r.Version + ".yaml" }

func readRecording(t *testing.T, r released.Release) (rec recording) {
	t.Helper()
	readYAML(t, recordingFile(r), &rec)
	return rec
}

// outcomeOf returns the recorded outcome of a case. It fails the test if the case is new or edited.
func (rec recording) outcomeOf(t *testing.T, r released.Release, c testCase) outcome {
	t.Helper()
	recorded := rec.Cases[c.Name]
	if recorded.Case != c.fingerprint(t) {
		t.Fatalf("%s has no result for the current form of %s; run:\ngo test ./integration/regression -run TestRecordings -record all -cases '^%[2]s$'",
			recordingFile(r), c.Name)
	}
	return outcome{lines: strings.Split(strings.TrimSuffix(recorded.Lines, "\n"), "\n"), arrived: recorded.Arrived}
}

// TestRecordings runs the selected cases on the releases, and confirms their recordings. With -record,
// it updates them.
func TestRecordings(t *testing.T) {
	for _, r := range released.ToBuild(t, *record) {
		t.Run(r.Version, func(t *testing.T) {
			if *record != "" {
				recordRelease(t, r)
			} else {
				confirmRelease(t, r)
			}
		})
	}
}

func recordRelease(t *testing.T, r released.Release) {
	var previous recording
	if exists(recordingFile(r)) {
		previous = readRecording(t, r)
	}
	rec := recording{Cases: map[string]result{}, Applications: initApplications(t, r)}
	s := newSuite(t, r.Version, buildOf(t, r))
	s.isRecording = true
	for _, c := range casesOf(t, r, rec) {
		if isSelected(c) {
			if program := c.missingProgram(); program != "" {
				t.Fatalf("install %s to record %s", program, c.Name)
			}
			s.add(t, r, c, outcome{}, "")
		} else if kept, ok := previous.Cases[c.Name]; ok {
			rec.Cases[c.Name] = kept
		}
	}
	s.run(t)
	if t.Failed() {
		return
	}
	for _, c := range s.comparisons {
		lines := strings.Join(slices.Sorted(slices.Values(c.recorded.lines)), "\n") + "\n"
		rec.Cases[c.name] = result{Case: c.run.fingerprint(t), Arrived: c.recorded.arrived, Lines: lines}
	}
	var text strings.Builder
	text.WriteString("# Recorded from release " + r.Version + " with -record. Do not edit.\n")
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	must(t, encoder.Encode(rec))
	writeFile(t, recordingFile(r), text.String())
}

func confirmRelease(t *testing.T, r released.Release) {
	rec := readRecording(t, r)
	if got := initApplications(t, r); !maps.EqualFunc(got, rec.Applications, maps.Equal) {
		t.Errorf("fairlead init creates other files than those in %s:\n%s", recordingFile(r), format(t, got))
	}
	s := newSuite(t, r.Version, buildOf(t, r))
	for _, c := range casesOf(t, r, rec) {
		if isRunnable(t, r, c) {
			s.add(t, r, c, rec.outcomeOf(t, r, c), "")
		}
	}
	s.run(t)
}

func buildOf(t *testing.T, r released.Release) (build testcluster.Build) {
	t.Helper()
	build.Binary, build.Adapters = r.Programs(t)
	return build
}

// initApplications runs a release's fairlead init for the default recipe, and for those that only
// their own tests cover.
func initApplications(t *testing.T, r released.Release) map[string]map[string]string {
	t.Helper()
	if !hasInit(t, r) {
		return nil
	}
	applications := map[string]map[string]string{}
	for _, recipe := range append(recipesWithoutStandIns(t, r), defaultRecipe) {
		cli := testcluster.NewCLI(t, t.TempDir())
		cli.Binary = buildOf(t, r).Binary
		cli.Run("init", "app", "--recipe", recipe)
		dir, files := os.DirFS(filepath.Join(cli.Dir, "app")), map[string]string{}
		must(t, fs.WalkDir(dir, ".", func(name string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() {
				files[name] = readFile(t, dir, name)
			}
			return err
		}))
		applications[recipe] = files
	}
	return applications
}
