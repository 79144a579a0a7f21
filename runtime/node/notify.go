package node

import (
	"context"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// notifySettings returns alertlog.Config.CurrentNotify.
func (n *Node) notifySettings() func() (config.NotifySection, func(context.Context) (config.NotifySection, error)) {
	if n.rehearsal {
		return nil
	}
	return n.settings.Notify
}

// notifiedApplications returns alertlog.Config.Applications. A witness cannot read their secrets.
func (n *Node) notifiedApplications() func() []*config.Deployment {
	if n.rehearsal || n.cfg.NoApplicationNotifications || n.cfg.File.Node.Role == "witness" {
		return nil
	}
	return func() (all []*config.Deployment) {
		n.deployed.View(func(s *pb.State) { all = n.deployed.Now(s).Applications() })
		return all
	}
}

// TestApplicationNotify implements api.ApplicationNotifyTester.
func (b *backend) TestApplicationNotify(ctx context.Context, application string) ([]api.NotifyResult, error) {
	if b.node.rehearsal {
		return nil, rehearsalRefusal("sends no notifications")
	}
	return b.node.alertLog.TestApplicationNotify(ctx, application)
}
