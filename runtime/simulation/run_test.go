package simulation

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/testsize"
)

// Schedules run in workers, which are single-threaded processes of this test binary. Otherwise a
// seed would not reproduce its schedule, because goroutine order and raft's random timeouts
// depend on the process, whose environment seeds them. Only the order of Go's maps and selects
// remains random.

// job tells a worker which seeds to run: every Step-th of [From, To).
type job struct {
	From, To, Step uint64
	Sabotage       sabotage
	// First: stop at the first violation. Full: report every event of a schedule.
	First, Full bool
}

// outcome is a worker's report about one schedule, or about all schedules at its end.
type outcome struct {
	Seed       uint64
	Violations []string        `json:",omitempty"`
	Events     []string        `json:",omitempty"`
	Trace      uint64          `json:",omitempty"`
	Healed     []time.Duration `json:",omitempty"`
	Acts       int             `json:",omitempty"`
	Schedules  int             `json:",omitempty"`
	Done       bool            `json:",omitempty"`
}

const (
	jobVariable = "FAIRLEAD_SIMULATION_JOB"
	mark        = "simulation: " // prefix of every line with an outcome
	// stuckAfter is much longer than any schedule takes.
	stuckAfter = 2 * time.Minute
)

// TestWorker runs in the worker processes. In the process that starts them, it does nothing.
func TestWorker(t *testing.T) {
	var j job
	if data := os.Getenv(jobVariable); data == "" {
		t.Skip("helper process: runs only when another test starts it")
	} else if err := json.Unmarshal([]byte(data), &j); err != nil {
		t.Fatal(err)
	}
	all := outcome{Done: true}
	for seed := j.From; seed < j.To; seed += j.Step {
		fmt.Printf("%s%d\n", mark, seed)
		r := run(t, seed, j.Sabotage)
		all.Schedules++
		all.Acts += r.acts
		if r.healed > 0 {
			all.Healed = append(all.Healed, r.healed)
		}
		if len(r.violations) > 0 || j.Full {
			printOutcome(t, outcome{Seed: seed, Violations: r.violations, Events: r.events, Trace: r.trace, Acts: r.acts})
		}
		if len(r.violations) > 0 && j.First {
			break
		}
	}
	printOutcome(t, all)
}

func printOutcome(t *testing.T, o outcome) {
	data, err := json.Marshal(o)
	if err != nil {
		t.Fatal(err)
	}
	fmt.Printf("%s%s\n", mark, data)
}

// start starts a worker and passes its outcomes to heard.
func (j job) start(ctx context.Context, heard func(outcome)) error {
	data, err := json.Marshal(j)
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, os.Args[0], "-test.run=^TestWorker$", "-test.timeout=0", "-test.count=1")
	cmd.Env = append(os.Environ(), jobVariable+"="+string(data),
		"GOMAXPROCS=1", "GOGC=400", "GODEBUG=randseednop=0,asyncpreemptoff=1")
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	var noise strings.Builder
	cmd.Stderr = &noise
	if err := cmd.Start(); err != nil {
		return err
	}
	// A schedule takes a fraction of a second. If a goroutine never becomes idle, virtual time
	// stops and the schedule never ends. In that case SIGQUIT makes the worker dump its
	// goroutines.
	stuck := time.AfterFunc(stuckAfter, func() { _ = cmd.Process.Signal(syscall.SIGQUIT) })
	defer stuck.Stop()
	lines := bufio.NewScanner(out)
	lines.Buffer(nil, 64<<20)
	seed := ""
	for lines.Scan() {
		stuck.Reset(stuckAfter)
		line, ours := strings.CutPrefix(lines.Text(), mark)
		var o outcome
		switch {
		case !ours:
			noise.WriteString(line + "\n")
		case !strings.HasPrefix(line, "{"):
			seed = line
		case json.Unmarshal([]byte(line), &o) == nil:
			heard(o)
		}
	}
	if err := cmd.Wait(); err != nil {
		text := noise.String()
		return fmt.Errorf("the schedule of seed %s broke off: %w\n%s", seed, err, text[:min(len(text), 6000)])
	}
	return nil
}

// simulate runs a job with one worker for each processor.
func simulate(t *testing.T, j job, heard func(outcome)) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var mu sync.Mutex
	var wg sync.WaitGroup
	workers := min(uint64(runtime.GOMAXPROCS(0)), j.To-j.From)
	for i := range workers {
		part := j
		part.From, part.Step = j.From+i, workers
		wg.Go(func() {
			err := part.start(ctx, func(o outcome) {
				mu.Lock()
				defer mu.Unlock()
				heard(o)
				if j.First && len(o.Violations) > 0 {
					cancel()
				}
			})
			if err != nil && ctx.Err() == nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
}

// number returns a setting from the environment.
func number(t *testing.T, name string) (n uint64, ok bool) {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return 0, false
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n, true
}

// TestSchedules runs FAIRLEAD_SEEDS schedules (1000, with -short 50), beginning with seed
// FAIRLEAD_FROM (0). The full suite adds as many again, from a random seed.
func TestSchedules(t *testing.T) {
	if _, ok := number(t, "FAIRLEAD_SEED"); ok {
		t.Skip("FAIRLEAD_SEED is set, so only TestSeed runs")
	}
	n := testsize.Pick(t, 50, uint64(1000))
	if wanted, ok := number(t, "FAIRLEAD_SEEDS"); ok {
		n = wanted
	}
	from, _ := number(t, "FAIRLEAD_FROM")
	checkSchedules(t, from, n)
	if seeds := testsize.NewSeeds(); seeds != nil {
		first := uint64(seeds.Uint32())
		t.Run(fmt.Sprintf("%d-%d", first, first+n-1), func(t *testing.T) { checkSchedules(t, first, n) })
	}
}

// checkSchedules runs the schedules of n consecutive seeds.
func checkSchedules(t *testing.T, from, n uint64) {
	began := time.Now()
	var all outcome
	failed := 0
	simulate(t, job{From: from, To: from + n}, func(o outcome) {
		if o.Done {
			all.Schedules += o.Schedules
			all.Acts += o.Acts
			all.Healed = append(all.Healed, o.Healed...)
			return
		}
		if failed++; failed <= 3 {
			o.show(t)
		}
	})
	if uint64(all.Schedules) < n {
		t.Errorf("only %d of %d schedules finished", all.Schedules, n)
	}
	if failed > 0 {
		t.Errorf("%d schedules of %d failed", failed, n)
	}
	t.Logf("%d schedules, %d acts, in %v; at work again after the faults: %s", all.Schedules, all.Acts, time.Since(began).Round(time.Millisecond), spread(all.Healed))
}

// TestSeed repeats the schedule of FAIRLEAD_SEED until it fails, at most FAIRLEAD_TRIES (20)
// times, and prints its events.
func TestSeed(t *testing.T) {
	seed, ok := number(t, "FAIRLEAD_SEED")
	if !ok {
		t.Skip("replays one schedule: set FAIRLEAD_SEED to run it")
	}
	tries, ok := number(t, "FAIRLEAD_TRIES")
	if !ok {
		tries = 20
	}
	for try := range tries {
		simulate(t, job{From: seed, To: seed + 1, Full: true}, func(o outcome) {
			if len(o.Violations) > 0 || !o.Done && try+1 == tries {
				t.Logf("try %d of %d", try+1, tries)
				o.show(t)
			}
		})
		if t.Failed() {
			return
		}
	}
}

// spread describes the distribution of durations.
func spread(ds []time.Duration) string {
	if len(ds) == 0 {
		return "never"
	}
	slices.Sort(ds)
	at := func(p int) time.Duration { return ds[min(len(ds)*p/1000, len(ds)-1)].Round(time.Millisecond) }
	return fmt.Sprintf("median %v, p95 %v, p99.9 %v, at most %v", at(500), at(950), at(999), at(1000))
}

// show prints a schedule's events and how to run it again.
func (o outcome) show(t *testing.T) {
	t.Helper()
	for _, line := range o.Events {
		t.Log(line)
	}
	for _, v := range o.Violations {
		t.Errorf("seed %d: %s", o.Seed, v)
	}
	t.Logf("seed %d, trace %x; again: FAIRLEAD_SEED=%d go test -count=1 -v -run TestSeed ./runtime/simulation", o.Seed, o.Trace, o.Seed)
}
