//go:build linux

package regression

import (
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

var patience = flag.Duration("patience", time.Minute, "fail when the results are wrong and have not changed for this long")

// pollInterval replaces the schedule of every location.
const pollInterval = time.Second

// comparison is one case in the recording and on the suite's node.
type comparison struct {
	recorded outcome
	run      *run
	// listed is the expected difference.
	listed string
	// err is the latest verdict.
	err error
}

// suite runs cases on one node, and compares their outcomes with recorded ones.
type suite struct {
	node        *node
	comparisons []*comparison
	// isRecording compares each outcome with the preceding one, so the suite passes once they are stable.
	isRecording bool
}

func newSuite(t *testing.T, version string, build testcluster.Build) *suite {
	t.Helper()
	return &suite{node: newNode(t, version, build)}
}

func (s *suite) add(t *testing.T, c testCase, recorded outcome, listed string) {
	t.Helper()
	s.comparisons = append(s.comparisons, &comparison{recorded: recorded, run: s.node.add(t, c), listed: listed})
}

// run starts the node, and reports each comparison as a subtest.
func (s *suite) run(t *testing.T) {
	t.Helper()
	if len(s.comparisons) == 0 {
		return
	}
	s.node.launch(t)
	s.node.deploy(t)
	s.awaitVerdicts(t)
	for _, c := range s.comparisons {
		t.Run(c.run.Name, func(t *testing.T) {
			if c.err != nil {
				t.Errorf("%v\n%s", c.err, c.run.details())
			}
		})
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
	s.node.refreshStatus(t)
	outcomes, unfinished := map[*run]outcome{}, map[*run]error{}
	for _, r := range s.node.runs {
		err := r.finished()
		if err == nil {
			outcomes[r], err = r.observe()
		}
		if err != nil {
			unfinished[r] = fmt.Errorf("not finished on %s: %w", s.node.version, err)
		}
	}
	var failures strings.Builder
	for _, c := range s.comparisons {
		if c.err = unfinished[c.run]; c.err != nil {
			fmt.Fprintln(&failures, c.run.Name, "is not finished")
			continue
		}
		if c.err = judge(c.recorded, outcomes[c.run], c.listed); c.err != nil {
			fmt.Fprintln(&failures, c.run.Name, c.err)
		}
		if s.isRecording {
			c.recorded = outcomes[c.run]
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
