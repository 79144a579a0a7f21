package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/fairlead-io/fairlead/internal/testkit/solo"
)

// toolchainGC lets the compiler and linker trade memory for time. Tests do not inherit it.
const toolchainGC = "GOGC=400"

// job is a set of tests that run with the same flags.
type job struct {
	name             string
	dirs, flags, env []string
	race             bool
	// run limits a package to these tests, if it has any of them. skip leaves tests out.
	run, skip []test
	// round is the first round to run, by default solo.Shared.
	round solo.Round
}

// short returns the job with -short.
func (j job) short(race bool) job {
	j.race, j.flags = race, slices.Concat(j.flags, []string{"-short"})
	return j
}

// only narrows a job to some tests. A test of which the job runs only some subtests keeps that limit.
func (j job) only(tests []test) job {
	var narrowed []test
	for _, t := range tests {
		subtests := slices.DeleteFunc(slices.Clone(j.run), func(listed test) bool { return !t.includes(listed) })
		if len(subtests) == 0 {
			subtests = []test{t}
		}
		narrowed = append(narrowed, subtests...)
	}
	j.run, j.dirs = narrowed, nil
	for _, t := range narrowed {
		if !slices.Contains(j.dirs, t.dir) {
			j.dirs = append(j.dirs, t.dir)
		}
	}
	return j
}

// namesIn returns the names of a package's tests. They are sorted, because go test ignores a pattern
// for -skip that follows one for its subtest.
func namesIn(dir string, tests []test) (names []string) {
	for _, t := range tests {
		if t.dir == dir {
			names = append(names, t.name)
		}
	}
	slices.Sort(names)
	return names
}

// runner runs jobs and collects their results, which it keeps in dir.
type runner struct {
	out        io.Writer
	dir        string
	startFirst []string
	results    *results
	jobs       int
}

func newRunner(out io.Writer, dir string, all packages, allowed skipRules, resume bool) (*runner, error) {
	if len(all) == 0 {
		return nil, errors.New("no packages found; run this in the root of the module")
	}
	if !resume {
		if err := os.RemoveAll(dir); err != nil {
			return nil, err
		}
	}
	earlier, _ := filepath.Glob(dir + "/*.json") // the pattern is valid
	r := &runner{out: out, dir: dir, results: newResults(all[0].Module.Path, allowed), jobs: len(earlier)}
	for _, file := range earlier {
		if _, err := r.results.read(file); err != nil {
			return nil, err
		}
	}
	return r, os.MkdirAll(dir, 0o755)
}

// run runs a job's tests side by side. It then runs, one at a time, the tests that need the machine to
// themselves, and last those that timed out. It returns an error only if results are unknown.
func (r *runner) run(j job) error {
	j.round = cmp.Or(j.round, solo.Shared)
	if err := r.runRound(j); err != nil {
		return err
	}
	alone := j.only(r.results.postponed(solo.Required))
	alone.name, alone.round = j.name+"-alone", solo.Alone
	if err := r.runRound(alone); err != nil {
		return err
	}
	last := j.only(r.results.postponed(solo.TimedOut))
	last.name, last.round = j.name+"-timeouts", solo.Last
	if err := r.runRound(last); err != nil {
		return err
	}
	r.results.failPostponed()
	return nil
}

// require runs the listed tests, and fails those that are missing or skipped.
func (r *runner) require(j job, tests []test) error {
	err := r.run(j.only(tests))
	for _, listed := range tests {
		if _, ok := r.results.tests[listed]; !ok {
			r.results.add(listed, result{outcome: failed, tail: []string{"does not exist; update " + groupsFile}})
		}
		for _, t := range r.results.with(skipped) {
			if listed.includes(t) && r.results.outstanding(t) {
				r.results.add(t, result{outcome: failed, tail: []string{"was skipped: " + r.results.tests[t].reason}})
			}
		}
	}
	return err
}

// runRound runs go test once.
func (r *runner) runRound(j job) error {
	if len(j.dirs) == 0 {
		return nil
	}
	r.jobs++
	events := fmt.Sprintf("%s/%02d-%s.json", r.dir, r.jobs, j.name)
	wrapper, err := execFlag(r.dir, j)
	if err != nil {
		return err
	}
	args := []string{
		"--format=pkgname", "--format-icons=text", "--format-hide-empty-pkg", "--hide-summary=skipped", "--jsonfile=" + events, "--raw-command", "--",
		goTool(), "test", "-json", "-vet=off", "-count=1", "-timeout=60m", wrapper,
	}
	if j.round == solo.Shared {
		// Most tests wait more than they compute, so more of them run than there are cores.
		args = append(args, fmt.Sprint("-p=", 2*runtime.GOMAXPROCS(0)), "-parallel=4")
	} else {
		args = append(args, "-p=1", "-parallel=1")
	}
	// Hundreds of nodes copying their adapters would stall the disk, and with it their leases.
	env := slices.Concat(os.Environ(), j.env, []string{toolchainGC, "FAIRLEAD_ADAPTER_COPIES=off"})
	if j.race {
		args = append(args, "-race")
		// By default, every process built with -race sleeps for a second when it exits.
		env = append(env, "CGO_ENABLED=1", "GORACE=atexit_sleep_ms=0")
	}
	args = append(args, j.flags...)
	order := slices.Concat(r.startFirst, j.dirs)
	byOrder := func(a, b string) int { return slices.Index(order, a) - slices.Index(order, b) }
	for _, dir := range slices.SortedFunc(slices.Values(j.dirs), byOrder) {
		args = append(args, "./"+dir)
	}
	fmt.Fprintf(r.out, "\n-- %s tests\n", j.name)
	cmd := exec.Command(cmp.Or(os.Getenv("GOTESTSUM"), "gotestsum"), args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = env, r.out, r.out
	before := len(r.results.failures())
	exit := cmd.Run()
	started, err := r.results.read(events)
	switch {
	case err != nil:
		return errors.Join(exit, err)
	case len(r.results.failures()) > before:
	case exit != nil:
		r.results.broken = append(r.results.broken, fmt.Sprintf("%s tests: %v", j.name, exit))
	case started == 0:
		r.results.broken = append(r.results.broken, j.name+" tests: ran no tests")
	}
	return nil
}
