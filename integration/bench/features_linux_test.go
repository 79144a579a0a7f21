package bench

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// A row misses its target if it exceeds either of these.
const (
	maxGrowth = 12 // CPU time for ten times the input
	maxRatio  = 3  // CPU time, compared with a common tool
)

// scenario is a setup that yields one or more rows of the table.
type scenario struct {
	rows []string
	// large is the middle size, counted in unit. The others are 1 and ten times large.
	large int
	unit  string
	// start returns a function that measures all rows at a size. Sizes never decrease.
	start func(b *testing.B, rng *rand.Rand) func(n int) []usage
}

func scenarios() []scenario {
	return slices.Concat(stepScenarios(), adapterScenarios(), commandScenarios())
}

// usage is the cost of one row at one size.
type usage struct {
	cpu time.Duration
	mib float64
	// tool names the common tool, if there is one, and toolCPU is its time for the same work.
	tool    string
	toolCPU time.Duration
}

// result is a row of the table.
type result struct {
	name, input string
	// problem says why the row has no figures.
	problem string
	// sizes holds the lowest usage at the small size, the large size and ten times that.
	sizes [3]usage
}

// BenchmarkFeatures measures every step, adapter, main command, API list and console page. It fails
// only if a run fails or its output is incomplete. FAIRLEAD_BENCH_ROWS selects rows.
func BenchmarkFeatures(b *testing.B) {
	selected, err := regexp.Compile(os.Getenv("FAIRLEAD_BENCH_ROWS"))
	mustSucceed(b, err)
	seed := testcluster.Rand(b).Uint64()
	var table []result
	for _, s := range scenarios() {
		if !slices.ContainsFunc(s.rows, selected.MatchString) {
			continue
		}
		results := make([]result, len(s.rows))
		s.measure(b, seed, results)
		if slices.ContainsFunc(results, func(r result) bool { return r.excess() > 1 }) {
			s.measure(b, seed, results) // the miss may be noise, which only ever adds time
		}
		table = append(table, slices.DeleteFunc(results, func(r result) bool { return !selected.MatchString(r.name) })...)
	}
	fmt.Print(formatResults(table))
}

func (s scenario) measure(b *testing.B, seed uint64, results []result) {
	large, problem := scaled(b, s.large), "not run"
	passed := b.Run(s.rows[0], func(b *testing.B) {
		run := s.start(b, rand.New(rand.NewPCG(seed, 0)))
		for b.Loop() {
			for _, size := range []int{0, 0, 1, 1, 2} {
				for row, used := range run([]int{1, large, 10 * large}[size]) {
					results[row].keepLowest(size, used)
				}
			}
		}
		problem = ""
	})
	if !passed {
		problem = "FAILED"
	}
	for row, name := range s.rows {
		results[row].name, results[row].problem = name, problem
		results[row].input = fmt.Sprintf("%d %s", 10*large, s.unit)
	}
}

func (r *result) keepLowest(size int, used usage) {
	if before := r.sizes[size]; before.cpu > 0 {
		used.cpu = min(used.cpu, before.cpu)
		used.toolCPU = min(used.toolCPU, before.toolCPU)
	}
	r.sizes[size] = used
}

// aboveFixed subtracts the fixed cost. A smaller difference than the noise counts as the noise,
// so that it cannot inflate a quotient.
func aboveFixed(total, fixed time.Duration) float64 {
	noise := max(fixed/5, 5*time.Millisecond)
	return max(total-fixed, noise).Seconds()
}

func (r *result) seconds(size int) float64 { return aboveFixed(r.sizes[size].cpu, r.sizes[0].cpu) }

func (r *result) growth() float64 { return r.seconds(2) / r.seconds(1) }

// ratio is 0 without a tool.
func (r *result) ratio() float64 {
	if r.sizes[2].tool == "" {
		return 0
	}
	return r.seconds(2) / aboveFixed(r.sizes[2].toolCPU, r.sizes[0].toolCPU)
}

// excess is above 1 if the row misses a target.
func (r *result) excess() float64 {
	if r.problem != "" {
		return 0
	}
	return max(r.growth()/maxGrowth, r.ratio()/maxRatio)
}

// formatResults returns a Markdown table, with the worst row first.
func formatResults(table []result) string {
	slices.SortStableFunc(table, func(a, b result) int { return cmp.Compare(b.excess(), a.excess()) })
	var text strings.Builder
	text.WriteString("\n| Row | Largest input | Fixed CPU s | Further CPU s | MiB | Growth | Ratio | |\n|---|---|---|---|---|---|---|---|\n")
	for _, r := range table {
		if r.problem != "" {
			fmt.Fprintf(&text, "| %s | | | | | | | %s |\n", r.name, r.problem)
			continue
		}
		var ratio, mark string
		if r.ratio() > 0 {
			ratio = fmt.Sprintf("%.1f %s", r.ratio(), r.sizes[2].tool)
		}
		if r.excess() > 1 {
			mark = "MISS"
		}
		fmt.Fprintf(&text, "| %s | %s | %.3f | %.3f | %.0f | %.1f | %s | %s |\n",
			r.name, r.input, r.sizes[0].cpu.Seconds(), r.seconds(2), r.sizes[2].mib, r.growth(), ratio, mark)
	}
	return text.String()
}
