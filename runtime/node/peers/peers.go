// Package peers connects a node to its cluster. It forwards commands and lease renewals to the
// ledger's leader, and sends requests to other nodes by name. Server handles those requests.
package peers

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/internal/peererr"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// ErrNoLeader is returned while the ledger has no known leader.
var ErrNoLeader = errors.New("no leader: a majority of the voting nodes is not reachable")

// Config configures a node's Peers.
type Config struct {
	Node        string
	Ledger      *ledger.Ledger
	Coordinator *ownership.Coordinator
	// Address returns a node's cluster address, "" if the address is not known.
	Address func(node string) string
	// Dial returns the connection to a cluster address.
	Dial func(address string) (peerpb.PeerClient, error)
	// Runs reports whether gossip shows a node as alive with the given version of Fairlead.
	Runs func(node, version string) bool
}

// Peers holds a node's connections to other nodes. Safe for concurrent use.
type Peers struct {
	cfg          Config
	registeredAt atomic.Uint64         // the index of this node's first registration, or 0
	raiseError   atomic.Pointer[error] // why RaiseVersion has failed
}

// New returns a Peers.
func New(cfg Config) *Peers { return &Peers{cfg: cfg} }

// Client returns the connection to another node.
func (p *Peers) Client(node string) (peerpb.PeerClient, error) {
	address := p.cfg.Address(node)
	if address == "" {
		return nil, fmt.Errorf("node %s: its address is not known yet", node)
	}
	return p.cfg.Dial(address)
}

// leader returns the leader's name and a client for it. The client is nil if this node is the
// leader.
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

// Propose commits a command through the leader. After any error other than a rejection by the
// ledger, the command may or may not have been committed.
func (p *Peers) Propose(ctx context.Context, c *pb.Command) error {
	_, err := p.propose(ctx, c)
	return err
}

// ProposeAndApply is like Propose, but also waits until this node's replica has applied the
// command.
func (p *Peers) ProposeAndApply(ctx context.Context, c *pb.Command) error {
	index, err := p.propose(ctx, c)
	if err != nil {
		return err
	}
	return p.cfg.Ledger.WaitApplied(ctx, index)
}

// Journal commits records that change nothing in the ledger, and waits until this node has applied them.
// Without any, it only confirms that this node has every entry that was committed before.
func (p *Peers) Journal(ctx context.Context, records ...*journalpb.Record) error {
	index, err := p.propose(ctx, &pb.Command{Journal: journal.Encode(records...)})
	// The ledger rejects an empty command, but only after it was committed.
	if err != nil && (index == 0 || !errors.Is(err, ledger.ErrUnknown)) {
		return err
	}
	return p.cfg.Ledger.WaitApplied(ctx, index)
}

// noteWithin is the timeout for recording an audit event.
const noteWithin = 5 * time.Second

// Note records an audit event for a command that does not change the ledger.
func (p *Peers) Note(ctx context.Context, kind, text string) error {
	return p.NoteAbout(ctx, kind, nil, text)
}

// NoteAbout is like Note for an event about an object, whose application may then see it.
func (p *Peers) NoteAbout(ctx context.Context, kind string, subject *pb.Subject, text string) error {
	ctx, cancel := context.WithTimeout(ctx, noteWithin)
	defer cancel()
	return p.Propose(ctx, &pb.Command{Kind: &pb.Command_Note{Note: &pb.Note{Kind: kind, Subject: subject, Text: text}}})
}

func (p *Peers) propose(ctx context.Context, c *pb.Command) (index uint64, err error) {
	if err := p.admit(ctx, c); err != nil {
		return 0, err
	}
	index, err = p.forward(ctx, c)
	if err == nil && c.GetRegister() != nil {
		p.registeredAt.CompareAndSwap(0, index)
	}
	return index, err
}

func (p *Peers) forward(ctx context.Context, c *pb.Command) (index uint64, err error) {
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
		return 0, fmt.Errorf("the leader %s: %w", peererr.Verb(err), err)
	}
	return reply.GetIndex(), ledger.Err(reply)
}

// leaderCheckEvery is how often a pending proposal checks whether the leader has changed.
const leaderCheckEvery = 250 * time.Millisecond

var errOtherLeader = errors.New("the leader has changed: try again")

// whileLeads returns a context that is canceled when another node becomes the leader. A frozen
// leader keeps its connections open, so a request to it would otherwise hang.
func (p *Peers) whileLeads(ctx context.Context, leader string) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() { // ends with ctx
		tick := time.NewTicker(leaderCheckEvery)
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

// Await waits until a condition on the ledger's state holds, or returns ctx's error. It
// evaluates the condition immediately and after every ledger change.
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
