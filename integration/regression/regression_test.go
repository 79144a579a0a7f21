//go:build linux

package regression

import (
	"errors"
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

var (
	only     = flag.String("cases", "", "run only the cases whose names match this regular expression")
	patience = flag.Duration("patience", time.Minute, "fail when the results are wrong and have not changed for this long")
)

// pollInterval replaces the schedule of every location.
const pollInterval = time.Second

// comparison is one case on one release and on main.
type comparison struct {
	caseOnRelease
	release, main *run
	// listed is the expected difference.
	listed string
	// err is the latest verdict.
	err error
}

// suite runs one node for each release, and one for main.
type suite struct {
	main        *node
	nodes       []*node
	comparisons []*comparison
	// ids has an ID for each distinct case, so that main runs it once for all releases.
	ids map[string]string
}

func TestMainDeliversWhatTheReleasesDid(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := &suite{main: newNode(t, "main", testcluster.Current(t)), ids: map[string]string{}}
	s.nodes = append(s.nodes, s.main)
	unused := readDifferences(t)
	for _, r := range released.All {
		s.addRelease(t, r, unused)
	}
	for key := range unused {
		t.Errorf("%s lists %s for %s, which has no such case", differencesFile, key.name, key.version)
	}
	s.start(t)
	s.awaitVerdicts(t)
	for _, c := range s.comparisons {
		t.Run(c.name+"/"+c.version, func(t *testing.T) {
			if c.err != nil {
				t.Errorf("%v\n%s\n%s", c.err, c.release.details(), c.main.details())
			} else if *only != "" {
				o, _ := c.release.observe()
				t.Logf("on the release:\n%s", strings.Join(o.lines, "\n"))
			}
		})
	}
}

// addRelease adds a release's cases, and removes their entries from differences.
func (s *suite) addRelease(t *testing.T, r released.Release, differences map[caseOnRelease]string) {
	t.Helper()
	var build testcluster.Build
	build.Binary, build.Adapters = r.Programs(t)
	n := newNode(t, r.Version, build)
	selected := regexp.MustCompile(*only)
	tree := examplesOf(t, r)
	for _, c := range append(exampleCases(t, r, tree), ordinaryCases(t, r, tree)...) {
		key := caseOnRelease{c.Name, r.Version}
		listed := differences[key]
		delete(differences, key)
		switch {
		case !selected.MatchString(c.Name):
		case c.NotRun != "":
			t.Logf("%s of %s is only validated: %s", c.Name, r.Version, c.NotRun)
		case c.missingProgram() != "":
			t.Run(c.Name+"/"+r.Version, func(t *testing.T) { t.Skip("needs " + c.missingProgram()) })
		default:
			s.add(t, n, c, c, listed)
		}
	}
	if r.Version == released.Fourth.Version && selected.MatchString("planted") {
		s.plantFaults(t, n)
	}
	if len(n.runs) > 0 {
		s.nodes = append(s.nodes, n)
	}
}

func (s *suite) add(t *testing.T, release *node, onRelease, onMain testCase, listed string) {
	t.Helper()
	key := onMain.Name + format(t, onMain)
	if s.ids[key] == "" {
		s.ids[key] = fmt.Sprint("case", len(s.ids)+1)
	}
	s.comparisons = append(s.comparisons, &comparison{
		caseOnRelease: caseOnRelease{onMain.Name, release.version},
		release:       release.add(s.ids[key], onRelease),
		main:          s.main.add(s.ids[key], onMain),
		listed:        listed,
	})
}

func (s *suite) start(t *testing.T) {
	t.Helper()
	if len(s.comparisons) == 0 {
		t.Fatalf("no case matches %q", *only)
	}
	// 0.1.0 takes the longest to validate its deployment. Other nodes would spend that time polling.
	others := slices.Clone(s.nodes)
	if i := slices.IndexFunc(others, func(n *node) bool { return n.version == released.First.Version }); i >= 0 {
		others[i].launch(t)
		others[i].deploy(t)
		others = slices.Delete(others, i, i+1)
	}
	for _, n := range others {
		n.launch(t)
	}
	var deploying sync.WaitGroup
	for _, n := range others {
		deploying.Go(func() { t.Run("deploy/"+n.version, n.deploy) })
	}
	deploying.Wait()
	if t.Failed() {
		t.FailNow()
	}
}

// awaitVerdicts judges all comparisons until they pass together, so a slow machine can only delay
// the result. They must then keep passing for two polls, which would reveal a repeated delivery.
func (s *suite) awaitVerdicts(t *testing.T) {
	t.Helper()
	var previous string
	changed := time.Now()
	await.Every(t.Context(), pollInterval, testcluster.Timeout, func() bool {
		failures := s.judgeAll(t)
		if failures != previous {
			previous = failures
			changed = time.Now()
		}
		if failures == "" {
			return time.Since(changed) >= 2*pollInterval
		}
		return time.Since(changed) >= *patience
	})
}

// judgeAll updates the verdicts, and returns a summary of the failures.
func (s *suite) judgeAll(t *testing.T) string {
	t.Helper()
	outcomes, unfinished := map[*run]outcome{}, map[*run]error{}
	for _, n := range s.nodes {
		n.refreshStatus(t)
		for _, r := range n.runs {
			err := r.finished()
			if err == nil {
				outcomes[r], err = r.observe()
			}
			if err != nil {
				unfinished[r] = fmt.Errorf("not finished on %s: %w", n.version, err)
			}
		}
	}
	var failures strings.Builder
	for _, c := range s.comparisons {
		c.err = errors.Join(unfinished[c.release], unfinished[c.main])
		if c.err != nil {
			fmt.Fprintln(&failures, c.caseOnRelease, "is not finished")
			continue
		}
		if c.err = judge(outcomes[c.release], outcomes[c.main], c.listed); c.err != nil {
			fmt.Fprintln(&failures, c.caseOnRelease, c.err)
		}
	}
	return failures.String()
}

// details says where a run's files are, and which errors its node reports.
func (r *run) details() string {
	lines := []string{fmt.Sprintf("%s: %s %s", r.node.version, r.dir, r.refusal)}
	for _, l := range r.locations() {
		if l.LastError != "" {
			lines = append(lines, l.Name+": "+l.LastError)
		}
		if l.Steps != nil {
			lines = append(lines, l.Name+": "+l.Steps.Error)
		}
	}
	for _, p := range r.node.status.SendPorts {
		if r.owns(p.Name) && p.LastError != "" {
			lines = append(lines, p.Name+": "+p.LastError)
		}
	}
	return strings.Join(lines, "\n  ")
}
