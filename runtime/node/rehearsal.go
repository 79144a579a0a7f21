package node

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/rehearsal"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/node/internal/idlestores"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A rehearsal is a restored backup that runs beside production, with production's credentials. It serves
// its API, and must have no effect outside its data directory.

// isolateRehearsal must run before anything uses the node file's addresses or keys.
func (n *Node) isolateRehearsal(context.Context) (err error) {
	n.rehearsal, err = rehearsal.IsMarked(n.cfg.File.Node.DataDir)
	if n.rehearsal {
		n.cfg.File = rehearsal.Isolate(*n.cfg.File)
		n.log.Warn("this node is a restore rehearsal: it joins no other node, sends no notifications and starts no endpoints")
	}
	return err
}

// groupsHold returns groups.Config.Hold. A rehearsal never releases its groups.
func (n *Node) groupsHold() chan struct{} {
	if n.rehearsal {
		return make(chan struct{})
	}
	return n.hold
}

// awaitApplied waits until the groups run a deployment, if they ever will.
func (n *Node) awaitApplied(ctx context.Context, deployment uint64) (missing []string, waits bool) {
	if n.rehearsal {
		return nil, false
	}
	return n.groups.AwaitApplied(ctx, deployment)
}

// sharedContentFinder returns content.Config.FindShared.
func (n *Node) sharedContentFinder() func(ctx context.Context, record, key string) (string, *adapterpb.Content, error) {
	if !n.rehearsal {
		return n.groups.FindShared
	}
	stores := &idlestores.Stores{Servers: n.keptServers, Disk: n.kept, HasServer: n.queues.HasServer, Log: n.log}
	n.onStop(stores.Close)
	return stores.Find
}

func rehearsalRefusal(rule string) error {
	return api.Conflict("this node is a restore rehearsal, which %s", rule)
}

// DrillHost implements api.Driller.
func (b *backend) DrillHost(ctx context.Context, name string, r api.DrillRequest) (*api.Drill, error) {
	if b.node.rehearsal {
		return nil, rehearsalRefusal("connects to no endpoints")
	}
	return b.Runner.DrillHost(ctx, name, r)
}

// MakeJoinToken implements api.Admitter.
func (b *backend) MakeJoinToken(ctx context.Context, validFor time.Duration) (*api.JoinToken, error) {
	if b.node.rehearsal {
		return nil, rehearsalRefusal("admits no other nodes")
	}
	return b.Admission.MakeJoinToken(ctx, validFor)
}

// RotateCredentials implements api.Admitter.
func (b *backend) RotateCredentials(ctx context.Context) error {
	if b.node.rehearsal {
		return rehearsalRefusal("does not use the cluster's keys")
	}
	return b.Credentials.RotateCredentials(ctx)
}

// RunWorkbench implements api.Workbench.
func (b *backend) RunWorkbench(ctx context.Context, r apitypes.WorkbenchRunRequest) (*apitypes.WorkbenchRun, error) {
	if b.node.rehearsal {
		return nil, rehearsalRefusal("runs no steps")
	}
	return b.Bench.RunWorkbench(ctx, r)
}
