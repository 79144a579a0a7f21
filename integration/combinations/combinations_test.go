//go:build linux

package combinations

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/disks"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testsize"
)

const (
	// defaultSeeds is how many seeds run without FAIRLEAD_SEEDS.
	defaultSeeds = 6
	// defaultTimeout exceeds the longest backoff of a source (a minute) plus a failover.
	defaultTimeout = 2 * time.Minute
	// defaultParallel is the default for -parallel. Scenarios mostly wait, so it exceeds the
	// number of cores.
	defaultParallel = "4"
)

func TestMain(m *testing.M) {
	if serveFragile() {
		return
	}
	_ = flag.Set("test.parallel", defaultParallel)
	flag.Parse()
	os.Exit(m.Run())
}

func number(t *testing.T, name string, otherwise uint64) uint64 {
	t.Helper()
	n, err := strconv.ParseUint(cmp.Or(os.Getenv(name), fmt.Sprint(otherwise)), 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

func optionsFromEnv(t *testing.T) options {
	t.Helper()
	if testing.Short() {
		t.Skip("needs the built binaries")
	}
	patience, err := time.ParseDuration(cmp.Or(os.Getenv("FAIRLEAD_PATIENCE"), defaultTimeout.String()))
	if err != nil {
		t.Fatalf("FAIRLEAD_PATIENCE: %v", err)
	}
	return options{bin: testcluster.BinDir(t), timeout: patience}
}

// chosen returns the scenario that FAIRLEAD_SCENARIO or FAIRLEAD_SEED selects.
func chosen(t *testing.T) (s scenario, ok bool) {
	t.Helper()
	if file := os.Getenv("FAIRLEAD_SCENARIO"); file != "" {
		s, err := loadScenario(file)
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		return s, true
	}
	return generate(number(t, "FAIRLEAD_SEED", 0)), os.Getenv("FAIRLEAD_SEED") != ""
}

// check runs a scenario, and keeps the evidence if it fails.
func check(t *testing.T, s scenario, o options) {
	t.Helper()
	if s.Disks != "" {
		disks.Require(t)
	}
	testcluster.Reserve(t, s.lease)
	o.stores = startStores(t, s)
	result := execute(t.Context(), s, o)
	t.Log(result.summary)
	if len(result.violations) == 0 {
		os.RemoveAll(result.dir)
		return
	}
	for _, v := range result.violations {
		t.Errorf("%s: %s", v.kind, v.detail)
	}
	file := filepath.Join(result.dir, "scenario.yaml")
	for name, content := range map[string]string{file: s.String(), filepath.Join(result.dir, "events.log"): strings.Join(result.log, "\n") + "\n"} {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Error(err)
		}
	}
	t.Logf("logs and files are in %s; to shrink it: FAIRLEAD_SCENARIO=%s FAIRLEAD_SHRINK=%s go test -v -run TestShrink ./integration/combinations",
		result.dir, file, result.violations[0].kind)
}

// seedsFromEnv returns FAIRLEAD_SEEDS consecutive seeds, starting FAIRLEAD_FROM seeds into the range
// FAIRLEAD_RANGE. If none of these is set, it returns a sample of each range, to which
// the full suite adds random seeds.
func seedsFromEnv(t *testing.T) []uint64 {
	t.Helper()
	var seeds []uint64
	name := os.Getenv("FAIRLEAD_RANGE")
	if name+os.Getenv("FAIRLEAD_FROM")+os.Getenv("FAIRLEAD_SEEDS") == "" {
		random := testsize.NewSeeds()
		for _, r := range seedRanges {
			seeds = append(seeds, r.sampleSeeds()...)
			if random != nil {
				seeds = append(seeds, r.randomSeeds(random)...)
			}
		}
		return seeds
	}
	r, err := rangeNamed(cmp.Or(name, "basic"))
	if err != nil {
		t.Fatalf("FAIRLEAD_RANGE: %v", err)
	}
	from := r.first + number(t, "FAIRLEAD_FROM", 0)
	for i := range number(t, "FAIRLEAD_SEEDS", defaultSeeds) {
		seeds = append(seeds, from+i)
	}
	return seeds
}

// TestSeeds runs generated scenarios. Its subtests are named RANGE/SEED, so that .ci/groups.yaml can select a range.
func TestSeeds(t *testing.T) {
	t.Parallel()
	o := optionsFromEnv(t)
	if _, ok := chosen(t); ok {
		t.Skip("one scenario is selected, so only TestReplay runs")
	}
	for _, seed := range seedsFromEnv(t) {
		t.Run(fmt.Sprint(rangeOf(seed).name, "/", seed), func(t *testing.T) {
			t.Parallel()
			check(t, generate(seed), o)
		})
	}
}

// TestScenarios runs the files in testdata.
func TestScenarios(t *testing.T) {
	t.Parallel()
	o := optionsFromEnv(t)
	if _, ok := chosen(t); ok {
		t.Skip("one scenario is selected, so only TestReplay runs")
	}
	files, _ := filepath.Glob(filepath.Join("testdata", "*.yaml"))
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".yaml"), func(t *testing.T) {
			t.Parallel()
			s, err := loadScenario(file)
			if err != nil {
				t.Fatal(err)
			}
			check(t, s, o)
		})
	}
}

// TestReplay prints and runs one scenario.
func TestReplay(t *testing.T) {
	o := optionsFromEnv(t)
	s, ok := chosen(t)
	if !ok || os.Getenv("FAIRLEAD_SHRINK") != "" {
		t.Skip("replays one scenario: set FAIRLEAD_SEED or FAIRLEAD_SCENARIO to run it")
	}
	t.Logf("scenario:\n%v", s)
	check(t, s, o)
}

// TestShrink reduces one scenario while it shows the kind of violation in FAIRLEAD_SHRINK. For a
// failure that depends on timing, FAIRLEAD_TRIES gives each candidate several runs.
func TestShrink(t *testing.T) {
	o := optionsFromEnv(t)
	s, ok := chosen(t)
	if o.stopAt = os.Getenv("FAIRLEAD_SHRINK"); !ok || o.stopAt == "" {
		t.Skip("shrinks one scenario: set FAIRLEAD_SHRINK, and FAIRLEAD_SEED or FAIRLEAD_SCENARIO, to run it")
	}
	out, err := os.CreateTemp("", "fairlead-shrunk-*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	out.Close()
	t.Logf("the smallest scenario so far is in %s", out.Name())
	o.stores = startStores(t, s)
	var detail string
	fails := func(s scenario) bool {
		for range number(t, "FAIRLEAD_TRIES", 1) {
			if len(get[tree](s.Deployment, locations)) == 0 {
				return false
			}
			result := execute(t.Context(), s, o)
			os.RemoveAll(result.dir)
			for _, v := range result.violations {
				if v.kind == o.stopAt {
					detail = v.detail
					return os.WriteFile(out.Name(), []byte(s.String()), 0o600) == nil
				}
			}
			if result.has(refused) {
				return false
			}
		}
		return false
	}
	if !fails(s) {
		t.Fatalf("the scenario showed no violation of the kind %q; raise FAIRLEAD_TRIES if it depends on timing", o.stopAt)
	}
	s = shrink(s, fails)
	t.Logf("%s: %s\n%v", o.stopAt, detail, s)
}
