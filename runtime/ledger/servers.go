package ledger

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// Server is a server in raft's configuration.
type Server struct {
	Node, Address string
	Voter         bool
	// Disk is the ID of the node's disk (see Config.Disk). Raft treats the same node with
	// another disk as a new server, because it has lost the old server's votes and entries.
	Disk string
}

func (s Server) id() raft.ServerID { return serverID(s.Node, s.Disk) }

// serverID returns a node's raft ID. Node names cannot contain a slash.
func serverID(node, disk string) raft.ServerID {
	if disk == "" {
		return raft.ServerID(node)
	}
	return raft.ServerID(node + "/" + disk)
}

func splitID(id raft.ServerID) (node, disk string) {
	node, disk, _ = strings.Cut(string(id), "/")
	return node, disk
}

func serverOf(s raft.Server) Server {
	node, disk := splitID(s.ID)
	return Server{Node: node, Address: string(s.Address), Voter: s.Suffrage == raft.Voter, Disk: disk}
}

// changeTimeout is the timeout for one raft configuration change.
const changeTimeout = 5 * time.Second

// HasState reports whether this node's directory has been part of a cluster.
func (l *Ledger) HasState() (bool, error) {
	last, err := l.logs.LastIndex()
	if err != nil {
		return false, fmt.Errorf("read ledger log: %w", err)
	}
	return last > 0 || l.raft.LastIndex() > 0, nil // raft also counts the snapshot
}

// Bootstrap makes the servers the initial voters. Each of them may call it with the same list.
// It does nothing on a node that already has state.
func (l *Ledger) Bootstrap(servers []Server) error {
	var c raft.Configuration
	for _, s := range servers {
		c.Servers = append(c.Servers, raft.Server{ID: s.id(), Address: raft.ServerAddress(s.Address), Suffrage: raft.Voter})
	}
	ctx, cancel := context.WithTimeout(context.Background(), changeTimeout)
	defer cancel()
	err := l.propose(ctx, func() raft.Future { return l.raft.BootstrapCluster(c) })
	if err != nil && !errors.Is(err, raft.ErrCantBootstrap) {
		return fmt.Errorf("bootstrap: %w", err)
	}
	return nil
}

// Servers returns raft's configuration as this node knows it.
func (l *Ledger) Servers() ([]Server, error) {
	f := l.raft.GetConfiguration() // does not wait
	if err := f.Error(); err != nil {
		return nil, fmt.Errorf("read raft configuration: %w", err)
	}
	var servers []Server
	for _, s := range f.Configuration().Servers {
		servers = append(servers, serverOf(s))
	}
	return servers, nil
}

// Voters returns the names of the voting nodes, as this node knows them.
func (l *Ledger) Voters() ([]string, error) {
	servers, err := l.Servers()
	var names []string
	for _, s := range servers {
		if s.Voter {
			names = append(names, s.Node)
		}
	}
	return names, err
}

// AddNonvoter adds a replica on the node or updates the server's address. An existing voter
// keeps its vote. AddNonvoter fails unless this node is the leader.
func (l *Ledger) AddNonvoter(ctx context.Context, s Server) error {
	return l.reconfigure(ctx, "add "+s.Node, func() raft.Future {
		return l.raft.AddNonvoter(s.id(), raft.ServerAddress(s.Address), 0, changeTimeout)
	})
}

// AddVoter makes the node a voter immediately, even if its log is behind, or updates the
// server's address. It fails unless this node is the leader.
func (l *Ledger) AddVoter(ctx context.Context, s Server) error {
	return l.reconfigure(ctx, "promote "+s.Node, func() raft.Future {
		return l.raft.AddVoter(s.id(), raft.ServerAddress(s.Address), 0, changeTimeout)
	})
}

func (l *Ledger) remove(ctx context.Context, s Server) error {
	return l.reconfigure(ctx, "remove "+s.Node, func() raft.Future {
		return l.raft.RemoveServer(s.id(), 0, changeTimeout)
	})
}

// demote turns a voter into a non-voter, which keeps its replica.
func (l *Ledger) demote(ctx context.Context, s Server) error {
	return l.reconfigure(ctx, "demote "+s.Node, func() raft.Future {
		return l.raft.DemoteVoter(s.id(), 0, changeTimeout)
	})
}

func (l *Ledger) reconfigure(ctx context.Context, what string, start func() raft.Future) error {
	if _, limited := ctx.Deadline(); !limited { // a leader with a slow disk allows more time
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, changeTimeout)
		defer cancel()
	}
	err := l.propose(ctx, start)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress), errors.Is(err, errClosed):
		err = fmt.Errorf("%w: %w", ErrNotLeader, err)
	}
	return fmt.Errorf("%s: %w", what, err)
}
