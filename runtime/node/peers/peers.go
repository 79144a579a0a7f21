// Package peers connects a node with its cluster. Commands and renewals of leases reach the
// ledger's leader, and requests any node by its name. Server answers such requests.
package peers

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// ErrNoLeader is returned while no node is known to lead the ledger.
var ErrNoLeader = errors.New("no leader: fewer than a majority of the voting nodes can be reached")

// Config configures a node's Peers.
type Config struct {
	Node        string
	Ledger      *ledger.Ledger
	Coordinator *ownership.Coordinator
	// Address returns a node's cluster address, "" if the address is not known.
	Address func(node string) string
	// Dial returns the connection to a cluster address.
	Dial func(address string) (peerpb.PeerClient, error)
}

// Peers are the connections of a node. Safe for concurrent use.
type Peers struct{ cfg Config }

// New returns the peers of a node.
func New(cfg Config) *Peers { return &Peers{cfg: cfg} }

// Client returns the connection to another node.
func (p *Peers) Client(node string) (peerpb.PeerClient, error) {
	address := p.cfg.Address(node)
	if address == "" {
		return nil, fmt.Errorf("node %s: its address is not known yet", node)
	}
	return p.cfg.Dial(address)
}

// leader returns the leader's name and the connection to it; nil if this node leads.
func (p *Peers) leader() (name string, client peerpb.PeerClient, err error) {
	name = p.cfg.Ledger.Leader()
	switch name {
	case "":
		return "", nil, ErrNoLeader
	case p.cfg.Node:
		return name, nil, nil
	}
	client, err = p.Client(name)
	return name, client, err
}

// Propose has the leader commit a command. An error that is not one of the ledger's refusals
// leaves open whether the command was committed.
func (p *Peers) Propose(ctx context.Context, c *pb.Command) error {
	_, err := p.propose(ctx, c)
	return err
}

// ProposeAndApply is Propose, and returns when this node's replica has applied the command.
func (p *Peers) ProposeAndApply(ctx context.Context, c *pb.Command) error {
	index, err := p.propose(ctx, c)
	if err != nil {
		return err
	}
	return p.cfg.Ledger.WaitApplied(ctx, index)
}

// noteWithin bounds the recording of an order that is carried out already.
const noteWithin = 5 * time.Second

// Note records an order that changes nothing in the ledger, as soon as all nodes know such records.
func (p *Peers) Note(ctx context.Context, kind, text string) error {
	if p.Version() < ledger.VersionOfSecrets {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, noteWithin)
	defer cancel()
	return p.Propose(ctx, &pb.Command{Kind: &pb.Command_Note{Note: &pb.Note{Kind: kind, Text: text}}})
}

func (p *Peers) propose(ctx context.Context, c *pb.Command) (index uint64, err error) {
	if c.AtMs == 0 {
		c.AtMs = time.Now().UnixMilli()
	}
	if who := api.Caller(ctx); who != "" && c.By == "" {
		c.By = who + " on " + p.cfg.Node
	}
	leader, client, err := p.leader()
	if err != nil {
		return 0, err
	}
	if client == nil {
		return p.cfg.Ledger.Apply(ctx, c)
	}
	data, err := proto.Marshal(c)
	if err != nil {
		return 0, fmt.Errorf("encode command: %w", err)
	}
	ctx, end := p.whileLeads(ctx, leader)
	defer end()
	reply, err := client.Propose(ctx, &peerpb.ProposeRequest{Command: data})
	if err != nil {
		if errors.Is(context.Cause(ctx), errOtherLeader) {
			err = errOtherLeader
		}
		return 0, fmt.Errorf("the leader did not answer: %w", err)
	}
	return reply.GetIndex(), ledger.Err(reply)
}

// lookForLeader is how often a command that waits for the leader's answer looks whether another node
// leads.
const lookForLeader = 250 * time.Millisecond

var errOtherLeader = errors.New("another node leads the ledger now: try again")

// whileLeads returns a context that ends when another node has become the leader: a frozen leader keeps
// its connections, and would be waited for.
func (p *Peers) whileLeads(ctx context.Context, leader string) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() { // ends with ctx
		tick := time.NewTicker(lookForLeader)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
				if now := p.cfg.Ledger.Leader(); now != "" && now != leader {
					cancel(errOtherLeader)
				}
			}
		}
	}()
	return ctx, func() { cancel(nil) }
}

// Renew asks the leader for a lease.
func (p *Peers) Renew(ctx context.Context, r ownership.LeaseRequest) (grant ownership.LeaseGrant, err error) {
	_, client, err := p.leader()
	if err != nil {
		return grant, err
	}
	if client == nil {
		return p.cfg.Coordinator.Grant(ctx, r)
	}
	reply, err := client.Renew(ctx, &peerpb.RenewRequest{
		Incarnation: r.Incarnation, LeaseNs: int64(r.TTL), Profile: r.Profile, DigestIndex: r.Digest.Index, Digest: r.Digest.Sum,
		Recheck: r.Recheck,
	})
	switch status.Code(err) {
	case codes.PermissionDenied:
		err = ledger.ErrFenced
	case codes.FailedPrecondition:
		err = ownership.Unfit(ownership.ErrUnfit, status.Convert(err).Message())
	case codes.DataLoss:
		err = ownership.Unfit(ownership.ErrDiverged, status.Convert(err).Message())
	}
	return ownership.LeaseGrant{Index: reply.GetIndex(), TTL: time.Duration(reply.GetLeaseNs()), Confirmed: reply.GetConfirmed()}, err
}

// Await returns when a condition on the ledger's state holds, or with the error of ctx. The
// condition is examined now and after every change of the ledger.
func (p *Peers) Await(ctx context.Context, holds func() bool) error {
	changes, stop := p.cfg.Ledger.Changes()
	defer stop()
	for !holds() {
		select {
		case <-changes:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
