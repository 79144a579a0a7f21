package node

import (
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/settings"
)

// followSettings connects the cluster-wide settings to the parts that they configure. The HTTP
// API and notifications read them at each use.
func (n *Node) followSettings() {
	n.settings.Follow(settings.Config{
		Incarnation: n.leaseHolder.Incarnation, NewDisk: n.newDisk, Resolver: n.resolver(),
		Changed: func(e *settings.Effective) {
			n.queues.Configure(e.QueueServer, e.Err)
			n.setRetention(e.History)
			n.setJournalRetention(e.Values)
		},
		RetentionWarnings:     n.retentionWarnings,
		QueueServersAnnounced: n.queues.Announced,
		QueueUser: func() string {
			var d *config.Deployment
			n.deployed.View(func(s *pb.State) { d = n.deployed.Of(s) })
			return n.queues.User(d)
		},
	})
	n.settings.Serve(n.ledger, n.peers)
}
