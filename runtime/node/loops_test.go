//go:build unix

package node

import (
	"fmt"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestAStoredLoopIsStoppedAndReported(t *testing.T) {
	t.Parallel()
	c := startWithHTTP(t, "ring", func(*Node) {}, longLease)
	items := &trays{t: t, root: t.TempDir()}
	source := fmt.Appendf(nil, `
hosts: {h: {clustered: true}}
receive_locations:
  looping: {host: h, adapter: ring, endpoint: {root: %[1]q, name: a}, schedule: {every: 100ms}, to: [back]}
  sound: {host: h, adapter: ring, endpoint: {root: %[1]q, name: b}, schedule: {every: 100ms}, to: [out]}
send_ports:
  back: {host: h, adapter: ring, endpoint: {root: %[1]q, name: a}}
  out: {host: h, adapter: ring, endpoint: {root: %[1]q, name: out}}
`, items.root)
	// Without adapters, validation accepts the loop as earlier versions did.
	d, err := config.ParseDeployment("app.yaml", source, config.Facts{})
	c.must(d, err)
	parsed, err := d.Encode()
	c.must(parsed, err)
	sources, err := c.node.adapters.Sources(d)
	c.must(sources, err)
	c.must(nil, c.node.peers.ProposeAndApply(t.Context(), &pb.Command{Kind: &pb.Command_Deploy{Deploy: &pb.Deploy{
		Version: 1, Name: "app.yaml", Source: source, Parsed: parsed, Groups: []string{"h"}, Locations: d.LocationGroups(), Sources: sources,
	}}}))

	until(t, "the loop is reported", func() bool { return hasAlert(t, c.node, "looping", "reads its own output") })
	items.passes("b", "out")
	name := items.put("a", 1)[0]
	until(t, "the message is suspended", func() bool { return hasAlert(t, c.node, "looping", "1 suspended message") })
	if slices.Contains(items.lines("a"), name) {
		t.Errorf("%s was sent into the loop", name)
	}
}
