//go:build linux

package combinations

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testsize"
)

// The first seed of each range. A range ends where the next one starts.
const (
	basicSeeds       = 0
	networkSeeds     = 1000
	partnerSeeds     = 12000
	callSeeds        = 14000
	batchSeeds       = 15000
	applicationSeeds = 16000
	objectSeeds      = 18000
	chainSeeds       = 21000
	counterSeeds     = 22000
	crashSeeds       = 30000
	pushSeeds        = 32000
	accountSeeds     = 34000
	versionSeeds     = 36000
	lookupSeeds      = 38000
	restoreSeeds     = 40000
	powerSeeds       = 42000
	erasureSeeds     = 44000
)

const (
	// lastRangeSize limits the random seeds of the last range, which has no end.
	lastRangeSize = 2000
	// randomSeedsPerRange is how many seeds the full suite adds to each sample.
	randomSeedsPerRange = 3
)

// seedRange is a run of consecutive seeds that generate one kind of scenario.
type seedRange struct {
	// name is the value of FAIRLEAD_RANGE that selects the range.
	name     string
	about    string
	first    uint64
	generate func(seed uint64) scenario
	// sample lists the seeds that run by default, as offsets from first.
	sample []uint64
}

// seedRanges is sorted by first seed. A new range also needs a line in the Makefile's chaos target.
var seedRanges = []seedRange{
	{
		name:     "basic",
		about:    "files, mail, queues and tables; every fourth seed has processing steps",
		first:    basicSeeds,
		generate: generateFlows,
		sample:   []uint64{0, 1, 2, 3, 4, 5},
	},
	{
		name:     "network",
		about:    "like basic, but more than half use http and mllp, and every third has locations on every node",
		first:    networkSeeds,
		generate: generateFlows,
		sample:   []uint64{11}, // an http location on a host that is not clustered, three nodes, and a kill
	},
	{
		name:     "partners",
		about:    "SFTP, POP3, shared destinations and misbehaving partners; also checks names, encodings and progress",
		first:    partnerSeeds,
		generate: generatePartners,
		sample:   []uint64{0, 7, 20, 21, 22, 62, 95}, // together, these have every trait
	},
	{
		name:     "calls",
		about:    "HTTP requests, HL7 messages or a polled API feed several ports during failovers; also checks each answer",
		first:    callSeeds,
		generate: generateCalls,
		sample:   []uint64{0, 1, 2}, // one of each source
	},
	{
		name:     "batches",
		about:    "a port gathers files, requests, parts and queued messages into batches, on one or three nodes",
		first:    batchSeeds,
		generate: generateBatches,
		sample:   []uint64{0},
	},
	{
		name:     "applications",
		about:    "a basic, network or partners scenario runs as a named application while another is deployed and removed",
		first:    applicationSeeds,
		generate: generateApplications,
		sample:   []uint64{0},
	},
	{
		name:     "objects",
		about:    "s3 (even seeds) or azureblob (odd), with a kill between a request and its response; needs make servers",
		first:    objectSeeds,
		generate: generateObjects,
		sample:   []uint64{0, 1},
	},
	{
		name:     "chains",
		about:    "HTTP requests, files or HL7 messages pass through one or two calls during failovers; senders get the last answer",
		first:    chainSeeds,
		generate: generateChains,
		sample:   []uint64{0},
	},
	{
		name:     "counters",
		about:    "ports share a counter during failovers; no number may repeat, change, be skipped or break an order",
		first:    counterSeeds,
		generate: generateCounters,
		sample:   []uint64{0},
	},
	{
		name:     "crashes",
		about:    "messages crash a custom adapter while it stages, publishes or reads them, on one or three nodes",
		first:    crashSeeds,
		generate: generateCrashes,
		sample:   []uint64{8, 11}, // one crashes a port, and the other a broker's location
	},
	{
		name:     "pushes",
		about:    "the adapters of a basic or network scenario are upgraded and rolled back under its traffic",
		first:    pushSeeds,
		generate: generatePushes,
		sample:   []uint64{0},
	},
	{
		name:     "accounts",
		about:    "a password expires on a locking account, and a partner's disk fills up; even seeds allow only one session",
		first:    accountSeeds,
		generate: generateAccounts,
		sample:   []uint64{0},
	},
	{
		name:     "versions",
		about:    "files are overwritten during an outage and a restart, deployment or failover; their versions must arrive in order",
		first:    versionSeeds,
		generate: generateVersions,
		sample:   []uint64{0, 1},
	},
	{
		name:     "lookups",
		about:    "files or requests pass through lookups whose answers change, during drains and the loss of a node's stored content",
		first:    lookupSeeds,
		generate: generateLookups,
		sample:   []uint64{1, 4},
	},
	{
		name:     "restores",
		about:    "a backup, further traffic, the loss of every disk and a restore; seeds take turns at queues, batches, chains and counters",
		first:    restoreSeeds,
		generate: generateRestores,
		sample:   []uint64{0, 2, 3, 9}, // the last one has a batch that grows after the backup
	},
	{
		name:     "power",
		about:    "a basic or batches scenario on ext4 (even seeds) or XFS, with power cuts at nodes, folders and source servers; needs root",
		first:    powerSeeds,
		generate: generatePowerCuts,
		sample:   []uint64{0, 5, 7}, // the second cuts an FTP source, and the third has batches on three nodes
	},
	{
		name:     "erasures",
		about:    "a step extracts an order number and a customer; also searches for each order, and erases a customer during a kill",
		first:    erasureSeeds,
		generate: generateErasures,
		sample:   []uint64{0, 3}, // one node; three nodes with a split
	},
}

// generate returns the scenario of a seed.
func generate(seed uint64) scenario { return rangeOf(seed).generate(seed) }

func rangeOf(seed uint64) seedRange {
	var found seedRange
	for _, r := range seedRanges {
		if seed >= r.first {
			found = r
		}
	}
	return found
}

// rangeNamed returns a range, or an error that lists the valid names.
func rangeNamed(name string) (seedRange, error) {
	var valid strings.Builder
	for _, r := range seedRanges {
		if r.name == name {
			return r, nil
		}
		fmt.Fprintf(&valid, "\n%-13s %s", r.name, r.about)
	}
	return seedRange{}, fmt.Errorf("unknown range %q; use one of:%s", name, valid.String())
}

// sampleSeeds returns the range's seeds that run by default.
func (r seedRange) sampleSeeds() []uint64 {
	var seeds []uint64
	for _, offset := range r.sample {
		seeds = append(seeds, r.first+offset)
	}
	return seeds
}

// randomSeeds returns a few of the range's seeds that are not in its sample.
func (r seedRange) randomSeeds(random *rand.Rand) []uint64 {
	var seeds []uint64
	for len(seeds) < randomSeedsPerRange {
		seed := r.first + random.Uint64N(r.size())
		if !slices.Contains(seeds, seed) && !slices.Contains(r.sampleSeeds(), seed) {
			seeds = append(seeds, seed)
		}
	}
	return seeds
}

// size returns the number of seeds in the range.
func (r seedRange) size() uint64 {
	for _, next := range seedRanges {
		if next.first > r.first {
			return next.first - r.first
		}
	}
	return lastRangeSize
}

func TestFullSuiteAddsRandomSeedsOfEveryRange(t *testing.T) {
	for _, name := range []string{"FAIRLEAD_RANGE", "FAIRLEAD_FROM", "FAIRLEAD_SEEDS", testsize.SuiteSeedEnv} {
		t.Setenv(name, "")
	}
	sample := seedsFromEnv(t)
	t.Setenv(testsize.SuiteSeedEnv, "1")
	full := seedsFromEnv(t)
	added := map[string]int{}
	for _, seed := range full {
		if !slices.Contains(sample, seed) {
			added[rangeOf(seed).name]++
		}
	}
	for _, r := range seedRanges {
		if added[r.name] != randomSeedsPerRange {
			t.Errorf("%s has %d seeds besides its sample, want %d", r.name, added[r.name], randomSeedsPerRange)
		}
	}
	if want := len(sample) + randomSeedsPerRange*len(seedRanges); len(full) != want {
		t.Errorf("got %d seeds, want %d", len(full), want)
	}
	if !slices.Equal(full, seedsFromEnv(t)) {
		t.Error("two rounds of one run chose different seeds")
	}
	t.Setenv(testsize.SuiteSeedEnv, "2")
	if slices.Equal(full, seedsFromEnv(t)) {
		t.Error("two runs chose the same seeds")
	}
}

func TestRangesAreSelectedByName(t *testing.T) {
	_, err := rangeNamed("misspelled")
	if err == nil {
		t.Fatal("an unknown range was accepted")
	}
	t.Setenv("FAIRLEAD_FROM", "")
	t.Setenv("FAIRLEAD_SEEDS", "")
	for _, r := range seedRanges {
		if !strings.Contains(err.Error(), "\n"+r.name) {
			t.Errorf("the error does not list %s: %v", r.name, err)
		}
		t.Setenv("FAIRLEAD_RANGE", r.name)
		seed := seedsFromEnv(t)[0]
		if got := rangeOf(seed).name; got != r.name {
			t.Errorf("FAIRLEAD_RANGE=%s starts at seed %d, which is in the range %s", r.name, seed, got)
		}
	}
}
