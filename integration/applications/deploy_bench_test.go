package applications

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// tenEndpoints returns an application with one host, five locations and five ports.
func tenEndpoints(b *testing.B, root string, number, variant int) string {
	var locations, ports, routes strings.Builder
	for i := range 5 {
		dir := filepath.Join(root, fmt.Sprintf("%d-%d", number, i))
		must(b, errors.Join(os.MkdirAll(dir+"-in", 0o700), os.MkdirAll(dir+"-out", 0o700)))
		fmt.Fprintf(&locations, "  in%d: {host: main, adapter: file, max_in_flight: %d, endpoint: {directory: %q}}\n", i, 1+variant%2, dir+"-in")
		fmt.Fprintf(&ports, "  out%d: {host: main, adapter: file, endpoint: {directory: %q}}\n", i, dir+"-out")
		fmt.Fprintf(&routes, "  - {when: 'location == \"in%d\"', to: [out%[1]d]}\n", i)
	}
	return fmt.Sprintf("application: app%d\nhosts: {main: {clustered: true}}\nreceive_locations:\n%ssend_ports:\n%sroutes:\n%s", number, &locations, &ports, &routes)
}

// BenchmarkDeployOneOf200 reports the median time until a node has applied a deployment of one
// application, alone and among 200 that run. Each deployment restarts the application's five
// locations. The target is a ratio of at most 2.
func BenchmarkDeployOneOf200(b *testing.B) {
	n, root := testcluster.Start(b, 1, testcluster.Adapters(b, "file")).Nodes[0], b.TempDir()
	variant := 0
	measure := func(number int) (ms float64) {
		source, start := tenEndpoints(b, root, number, variant), time.Now()
		must(b, testcluster.Call(b.Context(), n, func(ctx context.Context, c *api.Client) error {
			reply, err := c.Deploy(ctx, api.DeployRequest{Source: source})
			if err == nil && (!reply.Changed || len(reply.Pending) > 0) {
				err = fmt.Errorf("want an applied change, got %+v", reply)
			}
			return err
		}))
		return time.Since(start).Seconds() * 1000
	}
	var alone, among []float64
	for range 21 {
		variant++
		alone = append(alone, measure(0))
	}
	for number := 1; number < 200; number++ {
		measure(number)
	}
	for b.Loop() {
		variant++
		among = append(among, measure(0))
	}
	median := func(all []float64) float64 { slices.Sort(all); return all[len(all)/2] }
	b.ReportMetric(median(alone), "alone-ms")
	b.ReportMetric(median(among), "among-200-ms")
	b.ReportMetric(median(among)/median(alone), "ratio")
	b.ReportMetric(0, "ns/op")
}
