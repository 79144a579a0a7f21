package node

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/internal/enroll"
	"github.com/fairlead-io/fairlead/runtime/node/credentials"
	"github.com/fairlead-io/fairlead/runtime/node/internal/advertise"
	"github.com/fairlead-io/fairlead/runtime/transport"
	"github.com/fairlead-io/fairlead/sdk"
)

// waitLogInterval is the interval between log messages of a node that cannot start yet.
const waitLogInterval = 5 * time.Second

// completeFile adds the values that a node file may leave open: the advertised address and the
// gossip key. It also obtains a missing or expired certificate.
func (n *Node) completeFile(ctx context.Context) (err error) {
	n.addressSource = advertise.SourceOf(n.cfg.File)
	file := *n.cfg.File // the caller may use its copy for another start
	n.cfg.File = &file
	if file.Listen.Advertise, err = advertise.Await(ctx, &file, n.waitingFor("its address")); err != nil {
		return err
	}
	if err := enroll.Renew(ctx, &file, n.log, n.waitingFor("a new certificate")); err != nil {
		return err
	}
	if file.Cluster.Secret == "" {
		file.Cluster.GossipKey, err = credentials.GossipKey(&file)
		return err
	}
	if err := enroll.Run(ctx, &file, n.log, n.waitingFor("a cluster")); err != nil {
		return err
	}
	key, err := authority.FilesIn(file.Node.DataDir).ReadGossipKey()
	file.Cluster.GossipKey = sdk.Secret(key)
	return err
}

// waitingFor returns a function that reports why the node cannot start yet.
func (n *Node) waitingFor(what string) func(error) {
	var logged time.Time
	return func(reason error) {
		if time.Since(logged) < waitLogInterval {
			return
		}
		logged = time.Now()
		n.log.Warn("node is waiting to start", "for", what, "reason", reason)
		if n.cfg.Waiting != nil {
			n.cfg.Waiting()
		}
	}
}

// serveEnrollments admits the nodes that have cluster.secret.
func (n *Node) serveEnrollments(ctx context.Context) {
	n.backend.ServeEnrollments(ctx, n.transport.Enrollments())
}

// watchAddress fails the node when its address changes, so that it is restarted.
func (n *Node) watchAddress(ctx context.Context) {
	if n.addressSource == nil {
		return
	}
	if err := n.addressSource.Watch(ctx, n.membership.Address()); err != nil {
		n.fail(err)
	}
}

// targetOf is like addressOf, for calls that no other node at that address may answer.
func (n *Node) targetOf(node string) string { return transport.Target(node, n.addressOf(node)) }
