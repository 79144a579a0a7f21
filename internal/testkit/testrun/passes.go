package main

import (
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
)

// slowest lists the packages to start first, so that none of them runs by itself at the end.
var slowest = []string{
	"integration/netns", "integration/crash", "runtime/simulation", "plugins/queue", "integration/adapters", "plugins/ftp",
	"integration/combinations", "integration/regression", "integration/upgrade", "integration/cluster", "integration/queues",
	"runtime/ownership", "runtime/ledger", "runtime/exchange", "runtime/handler", "sdk/files",
	"cmd/fairlead", "integration/windows", "runtime/node", "runtime/web", "plugins/smb", "plugins/sftp", "runtime/membership",
	"plugins/queue/kafka", "plugins/queue/internal/natsjs",
}

// exclusive lists, by package, the tests that need the machine to themselves: they saturate it on
// purpose, or check a bound in real time.
var exclusive = map[string][]string{
	"integration/adapters": {"TestFrozenRuntimesPluginsExitBeforeTakeover"},
	"integration/cluster": {
		"TestNoOwnershipIsLostUnderFullLoad", "TestProfileChangeUnderTraffic", "TestFastProfileCausesNoFalseFailover",
		"TestReadmeFailoverExample",
		"TestLargeMaildropDrainsInFewSessions", // pop3 holds a session for a minute, and then reads its emails again
	},
	"integration/queues": {"TestOrderedFlowResumesSoonAfterNodeFails"},
	"integration/many":   {"TestManyHostsCauseNoLeaseLoss"},
	"integration/netns":  {"TestSlowLinkDelaysWithoutCorruption"},
}

// shortPass runs the short tests, the compatibility checks and one failover of real processes.
func shortPass(r *runner, all packages, race bool) error {
	return errors.Join(
		r.run(job{name: "short", dirs: all.unit().dirs(), race: race, flags: []string{"-short"}}),
		r.run(job{name: "compat", dirs: []string{"integration/compat"}, flags: []string{"-short"}}),
		r.run(job{name: "failover", dirs: []string{"integration/crash"}, flags: []string{"-run=^TestANewOwnerKnowsWhatWasDone$"}}),
	)
}

// longPass runs, without -short, the tests that no earlier pass has completed.
func longPass(r *runner, selected packages) error {
	// These tests run whole clusters, so fewer packages fit on a core than in the short pass.
	width := runtime.GOMAXPROCS(0) * 3 / 2
	shared := job{name: "long", filters: map[string]string{}, flags: []string{fmt.Sprint("-p=", width), "-timeout=30m"}}
	alone := job{name: "exclusive", filters: map[string]string{}, flags: []string{"-p=1", "-parallel=1"}}
	for _, dir := range selected.dirs() {
		done, all := r.results.completed(dir)
		// The short pass runs only a part of integration/.
		if all && !isIntegration(dir) {
			continue
		}
		shared.dirs = append(shared.dirs, dir)
		shared.filters[dir] = "-test.skip=" + pattern(append(done, exclusive[dir]...))
		if tests := exclusive[dir]; len(tests) > 0 {
			alone.filters[dir] = "-test.run=" + pattern(tests)
		}
	}
	alone.dirs = slices.Sorted(maps.Keys(alone.filters))
	return errors.Join(r.run(shared), r.run(alone))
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

func isIntegration(dir string) bool { return strings.HasPrefix(dir+"/", "integration/") }
