package node

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/internal/tracing/tracingtest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestNodeExportsSpans(t *testing.T) {
	t.Parallel()
	dir, collector := withAdapter(t, "tray"), tracingtest.Start(t, "Bearer token")
	c := &trays{t: t, root: t.TempDir()}
	c.nodes = startPrepared(t, func(n *Node) {
		n.cfg.File.Node.AdapterDirs = []string{dir}
		n.cfg.File.Tracing = config.TracingSection{URL: collector.URL, Headers: map[string]sdk.Secret{"Authorization": "Bearer token"}}
	}, longLease)
	until(t, "the node has a lease", func() bool { return c.nodes[0].leaseHolder.Lease().Valid() })
	c.deploy(`
hosts: {main: {clustered: true}}
receive_locations:
  a: {host: main, @a}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {host: main, @out}}
`)
	c.passes("a", "out")
	until(t, "the send is exported under the receive span", func() bool {
		spans := collector.Spans()
		return slices.ContainsFunc(spans, func(s tracingtest.Span) bool {
			return s.Name == "send out" && spans[0].Name == "receive a" && s.Parent == spans[0].ID
		})
	})
}
