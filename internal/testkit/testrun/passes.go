package main

import (
	"errors"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/testkit/solo"
)

// shortPass runs the wanted short groups, and then one failover of real processes.
func (s suite) shortPass(r *runner, all packages, wanted func(group) bool, race bool) error {
	return errors.Join(
		r.run(s.Short.choose("short", all, wanted).short(race)),
		r.require(job{name: "failover", round: solo.Alone}, s.Long.tests(inPass("quick"))),
	)
}

// gatePass runs the tests that a change must pass in addition to the quick pass.
func (s suite) gatePass(r *runner, all packages) error {
	return errors.Join(
		r.run(s.Short.choose("remaining-short", all, inPass("gate")).short(false)),
		r.run(s.Short.choose("race", all, inPass("race")).short(true)),
		r.require(job{name: "gate"}, s.Long.tests(inPass("gate"))),
	)
}

// partPass runs one part of the full suite.
func (s suite) partPass(r *runner, all packages, name string) error {
	part := s.Parts[slices.IndexFunc(s.Parts, named(name))]
	j := s.Parts.choose("race", all, named(name))
	j.env = part.Env
	if part.Race {
		if err := r.run(j.short(true)); err != nil {
			return err
		}
	}
	return longPass(r, j)
}

// longPass runs, without -short, the job's tests that no earlier job has completed.
func longPass(r *runner, j job) error {
	long := job{name: "long", env: j.env, run: j.run, skip: slices.Clone(j.skip)}
	for _, dir := range j.dirs {
		if done, all := r.results.completed(dir); !all {
			long.dirs = append(long.dirs, dir)
			long.skip = append(long.skip, done...)
		}
	}
	return r.run(long)
}

// affectedPass repeats the short tests of all affected packages under the race detector, then runs
// the remaining tests of the packages that were edited.
func affectedPass(r *runner, all packages, base string, count int) error {
	files, err := changedFiles(base)
	if err != nil {
		return err
	}
	edited, affected := all.affectedBy(files)
	fmt.Fprintf(r.out, "Changes since %s affect %d packages.\n", base, len(affected))
	repeated := job{name: "affected", dirs: affected.unit().dirs(), flags: []string{fmt.Sprint("-count=", count)}}
	return errors.Join(r.run(repeated.short(true)), longPass(r, job{dirs: edited.dirs()}))
}
