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

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

var record = flag.String("record", "", "make TestRecordings record the latest release, which must have this `version`")

// recording holds everything that the suite needs from the release's programs.
type recording struct {
	Cases map[string]result `yaml:"cases"`
	// Applications has the files that fairlead init creates, by recipe and path.
	Applications map[string]map[string]string `yaml:"applications,omitempty"`
}

// result is the outcome of one case on the release.
type result struct {
	// Case is the fingerprint of the case that was run.
	Case    string `yaml:"case"`
	Arrived int    `yaml:"arrived"`
	Lines   string `yaml:"lines"`
}

var recordingFile = "testdata/recorded/" + release.Version + ".yaml"

func readRecording(t *testing.T) (rec recording) {
	t.Helper()
	readYAML(t, recordingFile, &rec)
	return rec
}

// outcomeOf returns the recorded outcome of a case. It fails the test if the case is new or edited.
func (rec recording) outcomeOf(t *testing.T, c testCase) outcome {
	t.Helper()
	recorded := rec.Cases[c.Name]
	if recorded.Case != c.fingerprint(t) {
		t.Fatalf("%s has no result for the current form of %s; run:\ngo test ./integration/regression -run TestRecordings -record %s -cases '^%[2]s$'",
			recordingFile, c.Name, release.Version)
	}
	return outcome{lines: strings.Split(strings.TrimSuffix(recorded.Lines, "\n"), "\n"), arrived: recorded.Arrived}
}

// TestRecordings runs the selected cases on the release, and confirms its recording. With -record,
// it updates the recording.
func TestRecordings(t *testing.T) {
	switch {
	case *record == release.Version:
		recordRelease(t)
	case *record != "":
		t.Fatalf("cannot record %s: the latest release in internal/testkit/released is %s", *record, release.Version)
	case testing.Short() || os.Getenv("FAIRLEAD_FULL_SUITE") != "1":
		t.Skip("builds the latest release; set FAIRLEAD_FULL_SUITE=1")
	default:
		confirmRelease(t)
	}
}

func recordRelease(t *testing.T) {
	var previous recording
	if exists(recordingFile) {
		previous = readRecording(t)
	}
	rec := recording{Cases: map[string]result{}, Applications: initApplications(t)}
	s := newSuite(t, release.Version, releaseBuild(t))
	s.isRecording = true
	for _, c := range allCases(t, rec) {
		if isSelected(c) {
			if program := c.missingProgram(); program != "" {
				t.Fatalf("install %s to record %s", program, c.Name)
			}
			s.add(t, c, outcome{}, "")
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
		rec.Cases[c.run.Name] = result{Case: c.run.fingerprint(t), Arrived: c.recorded.arrived, Lines: lines}
	}
	var text strings.Builder
	text.WriteString("# Recorded from release " + release.Version + " with -record. Do not edit.\n")
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	must(t, encoder.Encode(rec))
	writeFile(t, recordingFile, text.String())
}

func confirmRelease(t *testing.T) {
	rec := readRecording(t)
	if got := initApplications(t); !maps.EqualFunc(got, rec.Applications, maps.Equal) {
		t.Errorf("fairlead init creates other files than those in %s:\n%s", recordingFile, format(t, got))
	}
	s := newSuite(t, release.Version, releaseBuild(t))
	for _, c := range allCases(t, rec) {
		if isRunnable(t, c) {
			s.add(t, c, rec.outcomeOf(t, c), "")
		}
	}
	s.run(t)
}

func releaseBuild(t *testing.T) (build testcluster.Build) {
	t.Helper()
	build.Binary, build.Adapters = release.Programs(t)
	return build
}

// initApplications runs the release's fairlead init for the default recipe, and for those that only
// their own tests cover.
func initApplications(t *testing.T) map[string]map[string]string {
	t.Helper()
	applications := map[string]map[string]string{}
	for _, recipe := range append(recipesWithoutStandIns(t), defaultRecipe) {
		cli := testcluster.NewCLI(t, t.TempDir())
		cli.Binary = releaseBuild(t).Binary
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
