package deployments

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/internal/peererr"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/placement"
	"github.com/fairlead-io/fairlead/runtime/planning"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

const (
	// appliedWithin is how long to wait for all nodes to apply a new deployment. Large transfers
	// in flight may take longer, and are then reported as pending.
	appliedWithin = 10 * time.Second
	// queryWithin limits one request to another node, whose lease may expire in the meantime.
	queryWithin = time.Second
	// minPoll and maxPoll are the limits of the backoff when polling for progress.
	minPoll = 10 * time.Millisecond
	maxPoll = 500 * time.Millisecond
	// maxPending is the maximum number of pending items in a reply.
	maxPending = 20
)

// awaitApplied waits for every node to apply the deployment, and returns what is still pending
// and why. It does not wait for nodes that are down.
func (dp *Deployer) awaitApplied(ctx context.Context, application string, deployment uint64) (pending []string) {
	ctx, cancel := context.WithTimeout(ctx, appliedWithin)
	defer cancel()
	unowned := dp.awaitOwners(ctx, application)
	members, down := dp.participants()
	missing := make([][]string, len(members))
	var asked sync.WaitGroup
	for i, name := range members {
		asked.Go(func() { missing[i] = dp.awaitMember(ctx, name, deployment) })
	}
	asked.Wait()
	for _, name := range down {
		pending = append(pending, fmt.Sprintf("node %s is down; it will apply the deployment when it starts", name))
	}
	pending = slices.Concat(append([][]string{pending, unowned}, missing...)...)
	if more := len(pending) - maxPending; more > 0 {
		pending = append(pending[:maxPending], fmt.Sprintf("%d more, see `fairlead status`", more))
	}
	return pending
}

// participants returns the live members and the members that are down. It omits witnesses, which
// run nothing.
func (dp *Deployer) participants() (live, down []string) {
	servers, err := dp.cfg.Ledger.Servers()
	if err != nil {
		return nil, nil // the node is stopping
	}
	witness := map[string]bool{}
	for _, m := range dp.cfg.Members() {
		witness[m.Name] = m.Role == "witness"
	}
	dp.cfg.Ledger.View(func(s *pb.State) {
		sessions := planning.NewestSessions(s)
		for _, server := range servers {
			switch session := sessions[server.Node]; {
			case witness[server.Node], session.GetRole() == "witness":
			case session == nil:
				down = append(down, server.Node)
			default:
				live = append(live, server.Node)
			}
		}
	})
	slices.Sort(live)
	slices.Sort(down)
	return live, down
}

// awaitOwners waits for an application's groups to have owners, and returns those that do not,
// with the reason.
func (dp *Deployer) awaitOwners(ctx context.Context, application string) (unowned []string) {
	for polls := 0; ; polls++ {
		waits := false
		unowned = nil
		dp.cfg.Deployed.View(func(s *pb.State) {
			if v := dp.cfg.Deployed.Now(s).Application(application); v == nil ||
				!slices.ContainsFunc(v.Groups, func(g config.Group) bool { return s.GetGroups()[g.Name].GetOwner() == "" }) {
				return
			}
			c := dp.cfg.Placement(s)
			c.Groups = slices.DeleteFunc(c.Groups, func(g placement.Group) bool { return g.Owner == "" && g.Stopped != "" })
			if !slices.ContainsFunc(c.Groups, func(g placement.Group) bool { return g.Owner == "" }) {
				return
			}
			for _, d := range placement.Place(c) {
				if appname.Of(d.Group) != application {
					continue
				}
				waits = waits || d.Node != ""
				unowned = append(unowned, fmt.Sprintf("group %s is not running on any node: %s", d.Group, d.Reason))
			}
		})
		if !waits || !pause.For(ctx, pause.Doubling(minPoll, maxPoll, polls)) {
			return unowned
		}
	}
}

// awaitMember waits for a node to apply the deployment, and returns what is still pending.
func (dp *Deployer) awaitMember(ctx context.Context, name string, deployment uint64) []string {
	m := member{name: name, ask: func(ctx context.Context) ([]string, bool, error) { return dp.askMember(ctx, name, deployment) }}
	m.live = func() bool { live, _ := dp.participants(); return slices.Contains(live, name) }
	return m.await(ctx)
}

// member is a node that is polled for its progress in applying a deployment.
type member struct {
	name string
	ask  func(context.Context) (missing []string, waits bool, err error)
	// live reports whether the node holds a lease.
	live func() bool
}

func (m *member) await(ctx context.Context) []string {
	known := []string{fmt.Sprintf("node %s did not confirm in time that it applied the deployment; see `fairlead status`", m.name)}
	for polls := 0; ; polls++ {
		missing, waits, err := m.ask(ctx)
		deadline, limited := ctx.Deadline()
		late := limited && !time.Now().Before(deadline) // gRPC can notice this before ctx does
		ended := late || ctx.Err() != nil
		switch {
		case err != nil && ended:
			return known // the last request was canceled
		case peererr.Answered(err):
			missing, waits = []string{fmt.Sprintf("node %s %s; see `fairlead status`", m.name, peererr.Describe(err))}, m.live()
		case err != nil:
			missing, waits = []string{fmt.Sprintf("node %s is not responding; it will apply the deployment when it is reachable again", m.name)}, true
			if !m.live() {
				return missing // its lease has expired, and other nodes have taken over its hosts
			}
		}
		if !waits || !pause.For(ctx, pause.Doubling(minPoll, maxPoll, polls)) {
			return missing
		}
		known = missing
	}
}

func (dp *Deployer) askMember(ctx context.Context, name string, deployment uint64) (missing []string, waits bool, err error) {
	if name == dp.cfg.Node {
		missing, waits = dp.cfg.AwaitApplied(ctx, deployment)
		return missing, waits, nil
	}
	client, err := dp.cfg.Peers.Client(name)
	if err != nil {
		return nil, false, err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*queryWithin)
	defer cancel()
	reply, err := client.Applied(ctx, &peerpb.AppliedRequest{Deployment: deployment, WaitMs: queryWithin.Milliseconds()})
	return reply.GetMissing(), reply.GetWaits(), err
}
