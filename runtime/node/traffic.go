package node

import (
	"context"
	"path/filepath"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/traffic"
	"github.com/fairlead-io/fairlead/runtime/membership"
)

var _ api.TrafficReader = (*backend)(nil)

func (n *Node) openTraffic() {
	n.traffic = traffic.Open(traffic.Config{
		File:  filepath.Join(n.cfg.File.Node.DataDir, "traffic"),
		Names: func() traffic.Names { return traffic.NamesIn(n.deployed) },
		Peers: n.livePeers, Dial: n.connTo, Log: n.log,
	})
}

// OverviewIn implements access.Source.
func (b *backend) OverviewIn(ctx context.Context, applications api.ApplicationSet, f apitypes.OverviewFilter) (*apitypes.Overview, error) {
	return b.node.traffic.OverviewIn(ctx, applications, f)
}

// statusForAlerts also samples the backlogs, because the leader calls it at regular intervals.
func (b *backend) statusForAlerts(ctx context.Context) (*api.Status, error) {
	s, err := b.StatusWithSymptoms(ctx)
	if err == nil {
		b.node.traffic.SampleBacklog(s.ReceiveLocations)
	}
	return s, err
}

// livePeers returns the names of the other live nodes.
func (n *Node) livePeers() (names []string) {
	for _, m := range n.membership.Members() {
		if m.Name != n.name && m.State == membership.Alive {
			names = append(names, m.Name)
		}
	}
	return names
}
