package queues

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// repairInterval is how often a node with a damaged store asks the others, and how long it waits for them.
const repairInterval = 2 * time.Second

func (q *Queues) storage() queueserver.Storage { return queueserver.StorageIn(q.cfg.File.Node.DataDir) }

// mayRepair reports whether the store is damaged, and can be replaced without losing anything.
func (q *Queues) mayRepair(ctx context.Context) bool {
	server := q.server.Load()
	if server == nil || len(server.Status().Damage) == 0 {
		q.repairObstacle.Store(nil)
		return false
	}
	err := q.checkRepair(ctx)
	q.repairObstacle.Store(&err)
	return err == nil
}

func (q *Queues) checkRepair(ctx context.Context) error {
	others, err := q.otherServers(ctx)
	if err != nil {
		return err
	}
	local, err := q.storage().Streams()
	if err != nil {
		return err
	}
	if err := checkOtherCopies(q.cfg.File.Node.Name, local, others); err != nil {
		return err
	}
	return q.storage().CheckReplace()
}

// otherServers returns the status of the queue server on every other node that has one.
func (q *Queues) otherServers(ctx context.Context) (map[string]*api.QueueServer, error) {
	ctx, cancel := context.WithTimeout(ctx, repairInterval)
	defer cancel()
	servers, err := q.cfg.Ledger.Servers()
	if err != nil {
		return nil, err
	}
	others := map[string]*api.QueueServer{}
	for _, s := range servers {
		if s.Node == q.cfg.File.Node.Name {
			continue
		}
		status, err := q.statusOf(ctx, s.Node)
		if err != nil {
			return nil, fmt.Errorf("node %s does not respond", s.Node)
		}
		if status != nil {
			others[s.Node] = status
		}
	}
	return others, nil
}

func (q *Queues) statusOf(ctx context.Context, node string) (*api.QueueServer, error) {
	client, err := q.cfg.Peers.Client(node)
	if err != nil {
		return nil, err
	}
	reply, err := client.Status(ctx, &peerpb.StatusRequest{})
	if err != nil {
		return nil, err
	}
	var report struct{ Queues *api.QueueServer } // a part of view.Report
	err = json.Unmarshal(reply.GetJson(), &report)
	return report.Queues, err
}

// checkOtherCopies returns nil if all other servers run, and have current replicas of every stream.
// A server that is damaged or still copying fails this, so only one node is repaired at a time.
func checkOtherCopies(self string, local []string, others map[string]*api.QueueServer) error {
	if len(others) < queueserver.FullReplicas-1 {
		return errors.New("fewer than two other nodes run queue servers")
	}
	isOther := func(node string) bool { return node != self }
	copied := map[string]bool{queuestore.DeletionsStream: true} // it has no messages, and is not reported
	nodes := slices.Sorted(maps.Keys(others))
	// This comes first, because a second damaged server also takes the quorum from the intact ones.
	if i := slices.IndexFunc(nodes, func(node string) bool { return others[node].Damaged }); i >= 0 {
		return fmt.Errorf("node %s is damaged too", nodes[i])
	}
	for _, node := range nodes {
		switch server := others[node]; {
		case server.State != "running":
			return fmt.Errorf("the queue server of node %s is not running", node)
		case server.Servers > len(others)+1:
			return errors.New("a former queue server has not been removed yet")
		}
		for _, queue := range others[node].Queues {
			if queue.Unavailable || slices.ContainsFunc(queue.Missing, isOther) {
				return fmt.Errorf("queue %s is missing a replica on another node", queue.Name)
			}
			copied[queue.Name] = len(queue.Holders) >= queueserver.FullReplicas
		}
	}
	for _, name := range local {
		if !copied[name] {
			return fmt.Errorf("the other nodes do not report two copies of queue %s", name)
		}
	}
	return nil
}

// replaceStore must be called while the server is stopped.
func (q *Queues) replaceStore() {
	if err := q.storage().Replace(); err != nil {
		q.cfg.Log.Error("cannot move the damaged queues aside", "error", err)
		q.repairObstacle.Store(&err)
		return
	}
	q.cfg.Log.Warn("moved the damaged queues aside; copying them from the other nodes", "directory", q.storage().Replaced())
}

// describeDamage adds a server's damage and losses to its status.
func (q *Queues) describeDamage(st queueserver.Status, out *api.QueueServer) {
	out.Damaged, out.DamagedCopy = len(st.Damage) > 0, q.storage().Replaced()
	if obstacle := q.repairObstacle.Load(); out.Damaged && obstacle != nil && *obstacle != nil {
		out.Reason += "; cannot copy the queues again: " + (*obstacle).Error()
	}
	for _, loss := range st.Losses {
		out.Losses = append(out.Losses, apitypes.QueueLoss(loss))
	}
}
