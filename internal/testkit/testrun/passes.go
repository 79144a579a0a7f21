package main

import (
	"errors"
	"fmt"

	"github.com/fairlead-io/fairlead/internal/testkit/solo"
)

// slowest lists the packages to start first, so that none of them runs by itself at the end.
var slowest = []string{
	"integration/netns", "integration/crash", "runtime/simulation", "plugins/queue", "integration/adapters", "plugins/ftp",
	"integration/combinations", "integration/regression", "integration/upgrade", "integration/cluster", "integration/queues",
	"runtime/ownership", "runtime/ledger", "runtime/exchange", "runtime/handler", "sdk/files",
	"cmd/fairlead", "integration/windows", "runtime/node", "runtime/web", "plugins/smb", "plugins/sftp", "runtime/membership",
	"plugins/queue/kafka", "plugins/queue/internal/natsjs",
}

// shortJob has the short tests, the compatibility checks and the week suite's checks of its own tables.
func shortJob(all packages) job {
	selected := all.filter(func(p pkg) bool {
		return !isIntegration(p.dir()) || p.dir() == "integration/compat" || p.dir() == "integration/week"
	})
	return job{name: "short", dirs: selected.dirs(), flags: []string{"-short"}}
}

// shortPass runs all short tests.
func shortPass(r *runner, all packages, race bool) error {
	short := shortJob(all)
	short.race = race
	return runWithFailover(r, short)
}

// runWithFailover runs a job, and then one failover of real processes.
func runWithFailover(r *runner, j job) error {
	failover := test{"integration/crash", "TestANewOwnerKnowsWhatWasDone"}
	return errors.Join(
		r.run(j),
		r.require(job{name: "failover", round: solo.Alone}, []test{failover}),
	)
}

// longPass runs, without -short, the tests that no earlier pass has completed.
func longPass(r *runner, selected packages) error {
	long := job{name: "long", filters: map[string]string{}}
	for _, dir := range selected.dirs() {
		done, all := r.results.completed(dir)
		// The earlier passes run only a part of integration/.
		if all && !isIntegration(dir) {
			continue
		}
		long.dirs = append(long.dirs, dir)
		long.filters[dir] = "-test.skip=" + pattern(done)
	}
	return r.run(long)
}

// protocol1Pass tests the boundary between runtime and adapters with version 1 of the protocol.
func protocol1Pass(r *runner) error {
	return r.run(job{
		name: "protocol1", dirs: []string{"runtime/handler", "runtime/host", "sdk/..."},
		env: []string{"FAIRLEAD_ADAPTER_PROTOCOL=1"},
	})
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
	return errors.Join(
		r.run(job{name: "affected", dirs: affected.unit().dirs(), race: true, flags: []string{"-short", fmt.Sprint("-count=", count)}}),
		longPass(r, edited),
	)
}

func isIntegration(dir string) bool { return within(dir, "integration") }
