package bench

import (
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testhttp"
)

// floorRig is a source, a process in the middle and a sink; see internal/floor.
type floorRig struct {
	source, middle, sink string // HTTP addresses
	pids                 []int
}

// BenchmarkFloor measures what a 1 KiB message costs if its source and sink do nothing. Each figure is
// the sum of three processes.
func BenchmarkFloor(b *testing.B) {
	program := filepath.Join(b.TempDir(), "fairlead-adapter-floor")
	released.Run(b, testcluster.Root(b), "go", "build", "-o", program, "./integration/bench/internal/floor")
	b.Run("bare", func(b *testing.B) { startBareFloor(b, program).measure(b) })
	for _, delivery := range []string{"at-least-once", "exactly-once"} {
		b.Run(delivery, func(b *testing.B) { startNodeFloor(b, program, delivery).measure(b) })
	}
}

func startBareFloor(b *testing.B, program string) floorRig {
	r := floorRig{source: testhttp.ListenAddress(b), middle: testhttp.ListenAddress(b), sink: testhttp.ListenAddress(b)}
	dir := b.TempDir()
	for _, args := range [][]string{{"end", r.source, "in"}, {"end", r.sink, "out"}, {"relay", r.middle, "in", "out"}} {
		cmd := exec.CommandContext(b.Context(), program, args...)
		cmd.Dir = dir
		if err := cmd.Start(); err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { _ = cmd.Wait() }) // the context has killed it
		r.pids = append(r.pids, cmd.Process.Pid)
	}
	return r
}

func startNodeFloor(b *testing.B, program, delivery string) floorRig {
	build := testcluster.Build{Binary: testcluster.Current(b).Binary, Adapters: filepath.Dir(program)}
	c := testcluster.Start(b, 1, testcluster.WithBuild(build), testcluster.OpenConsole)
	r := floorRig{source: testhttp.ListenAddress(b), sink: testhttp.ListenAddress(b)}
	r.middle = strings.Trim(strings.TrimPrefix(c.Nodes[0].Console(), "http:"), "/")
	c.MustDeploy(b, fmt.Sprintf(`
hosts: {source: {clustered: true}, sink: {clustered: true}}
receive_locations:
  in: {host: source, adapter: floor, endpoint: {control: %q}, max_in_flight: 256, delivery: %s, to: [out]}
send_ports:
  out: {host: sink, adapter: floor, endpoint: {control: %q}, max_in_flight: 256}
`, r.source, delivery, r.sink), "source", "sink")
	var err error
	if r.pids, err = c.Nodes[0].PIDs(cluster.Runtime, cluster.Plugin); err != nil {
		b.Fatal(err)
	}
	return r
}

func (r floorRig) measure(b *testing.B) {
	await.Success(b, await.Limit, func() error { return r.offer(b, 2000) }) // also warms up
	calls, err := countEvents(b, r.pids, "raw_syscalls/sys_enter")
	if err != nil {
		b.Logf("system calls are not counted: %v", err)
	}
	spent := costs{processes: map[string][]int{"total": r.pids}, spent: map[string]cost{}}
	perRound := scaled(b, 30_000)
	allocatedBefore := r.allocations(b)
	messages := perRound * compareRates(b, spent, "msgs/s", 3, []contender{{"fairlead", func() float64 {
		start := time.Now()
		if err := r.offer(b, perRound); err != nil {
			b.Fatal(err)
		}
		return float64(perRound) / time.Since(start).Seconds()
	}}})
	spent.report(b, messages)
	b.ReportMetric((r.allocations(b)-allocatedBefore)/float64(messages), "total-allocations")
	if calls != nil {
		b.ReportMetric(float64(calls())/float64(messages), "total-syscalls")
	}
}

func (r floorRig) offer(b *testing.B, count int) error {
	_, err := floorRequest(b, http.MethodPost, fmt.Sprintf("http://%s/offer/%d", r.source, count))
	return err
}

var mallocsMetric = regexp.MustCompile(`(?m)^go_memstats_mallocs_total\S* (\S+)`)

func (r floorRig) allocations(b *testing.B) (sum float64) {
	for _, address := range []string{r.source, r.middle, r.sink} {
		metrics, err := floorRequest(b, http.MethodGet, "http://"+address+"/metrics")
		found := mallocsMetric.FindStringSubmatch(metrics)
		if found == nil {
			b.Fatalf("%s reports no allocations: %v", address, err)
		}
		n, err := strconv.ParseFloat(found[1], 64)
		if err != nil {
			b.Fatal(err)
		}
		sum += n
	}
	return sum
}

func floorRequest(b *testing.B, method, url string) (string, error) {
	request, err := http.NewRequestWithContext(b.Context(), method, url, http.NoBody)
	if err != nil {
		return "", err
	}
	response, err := (&http.Client{Timeout: toolLimit}).Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s", response.Status, body)
	}
	return string(body), err
}
