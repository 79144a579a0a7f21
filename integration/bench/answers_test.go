package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testhttp"
)

const gatewayAndFolder = `
hosts: {h: {clustered: true}}
receive_locations:
  reply: {host: h, adapter: http, endpoint: {listen: %[1]q, path: /reply, auth: none, timeout: 5m}, to: [service], reply_from: service}
  routed: {host: h, adapter: http, endpoint: {listen: %[1]q, path: /routed, auth: none, timeout: 5m}, to: [download]}
  file: {host: h, adapter: file, endpoint: {directory: %[3]q, stable_for: 0s}, schedule: {every: 1s}, to: [files]}
send_ports:
  service: {host: h, adapter: http, endpoint: {url: %[2]q}}
  download: {host: h, adapter: http, endpoint: {url: %[2]q}, response_to: [files]}
  files: {host: h, adapter: file, endpoint: {directory: %[4]q, name: result, latest_only: true}}
`

// gatewayBench is one node in front of a testhttp.ScriptedService.
type gatewayBench struct {
	c            *testcluster.Cluster
	client       *http.Client
	url, in, out string
}

func newGatewayBench(b *testing.B) *gatewayBench {
	address := testhttp.ListenAddress(b)
	g := &gatewayBench{testcluster.Start(b, 1), testhttp.NewClient(b), "http://" + address, b.TempDir(), b.TempDir()}
	g.c.MustDeploy(b, fmt.Sprintf(gatewayAndFolder, address, testhttp.StartScriptedService(b).URL, g.in, g.out), "h")
	ctx, cancel := context.WithTimeout(b.Context(), time.Minute)
	defer cancel()
	testhttp.PostUntilDecided(ctx, g.client, g.url+"/reply", "first", "200 1")
	return g
}

// BenchmarkAnswersWhileHalfFail compares the latency of good requests from 16 callers when none fail,
// and when the service answers every other request with an error.
func BenchmarkAnswersWhileHalfFail(b *testing.B) {
	for _, status := range []int{http.StatusInternalServerError, http.StatusServiceUnavailable} {
		b.Run(fmt.Sprint(status), func(b *testing.B) {
			g := newGatewayBench(b)
			var healthy, mixed []float64
			for b.Loop() {
				for range httpRounds {
					healthy, mixed = append(healthy, g.latencies(b, http.StatusOK)...), append(mixed, g.latencies(b, status)...)
				}
			}
			slices.Sort(healthy)
			slices.Sort(mixed)
			for _, p := range []int{50, 99} {
				i := len(mixed) * p / 100
				b.ReportMetric(mixed[i], fmt.Sprintf("p%d-ms", p))
				b.ReportMetric(mixed[i]/healthy[i], fmt.Sprintf("p%d-ratio-to-healthy", p))
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}

// latencies alternates good requests with ones that get the other status, and times the former in ms.
func (g *gatewayBench) latencies(b *testing.B, other int) []float64 {
	const callers, each = 16, 50
	all, round := make([]float64, callers*each), time.Now().UnixNano()
	var wg sync.WaitGroup
	for caller := range callers {
		wg.Go(func() {
			for i := caller * each; i < (caller+1)*each && !b.Failed(); i++ {
				var began time.Time
				for n, status := range []int{other, http.StatusOK} {
					began = time.Now()
					if a := testhttp.Post(b.Context(), g.client, g.url+"/reply", fmt.Sprint(round, i, n), fmt.Sprint(status, 1<<10)); a.Status != status {
						b.Errorf("got %d %.200q, want status %d", a.Status, a.Body, status)
					}
				}
				all[i] = time.Since(began).Seconds() * 1000
			}
		})
	}
	wg.Wait()
	return all
}

// BenchmarkAnswersOneGiB reports the peak resident memory of a node and its adapters for a file, for
// a reply to a caller, and for a response that is routed to a folder.
func BenchmarkAnswersOneGiB(b *testing.B) {
	for _, location := range []string{"file", "reply", "routed"} {
		b.Run(location, func(b *testing.B) {
			g := newGatewayBench(b)
			g.move(b, location, 1)
			idle, stop := memory(b, g.c), watchMemory(b, g.c)
			for b.Loop() {
				g.move(b, location, 1<<30)
			}
			b.ReportMetric(stop()-idle, "MiB-above-idle")
			b.ReportMetric(idle, "idle-MiB")
		})
	}
}

// move passes size bytes through a location, and checks that all arrive.
func (g *gatewayBench) move(b *testing.B, location string, size int64) {
	got, err := g.begin(b, location, size)
	if result := filepath.Join(g.out, "result"); err == nil && location != "reply" {
		await.Success(b, 10*time.Minute, func() error {
			info, err := os.Stat(result)
			if err == nil {
				got = info.Size()
			}
			return err
		})
		err = os.Remove(result)
	}
	if err != nil || got != size {
		b.Fatalf("%d of %d bytes arrived: %v", got, size, err)
	}
}

func (g *gatewayBench) begin(b *testing.B, location string, size int64) (replied int64, err error) {
	if location == "file" {
		f, err := os.CreateTemp(b.TempDir(), "")
		if err != nil {
			return 0, err
		}
		_, err = io.Copy(f, testhttp.ResponseBody(size))
		return 0, errors.Join(err, f.Close(), os.Rename(f.Name(), filepath.Join(g.in, filepath.Base(f.Name()))))
	}
	response, err := g.client.Post(g.url+"/"+location, "text/plain", strings.NewReader(fmt.Sprint("200 ", size)))
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	return io.Copy(io.Discard, response.Body)
}
