package ownership

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
)

// ErrUnfit: the leader grants this node no lease, whatever its incarnation, until the reason
// is fixed.
var ErrUnfit = errors.New("this node is granted no lease")

// ErrDiverged is an ErrUnfit that lasts until the node is restarted with a new replica, or a
// majority of the nodes turns out to agree with its replica.
var ErrDiverged = fmt.Errorf("%w: its copy of the ledger differs from the other nodes'", ErrUnfit)

// Unfit returns an ErrUnfit or ErrDiffers with the text of the node that answered.
func Unfit(kind error, text string) error { return &unfit{kind, text} }

type unfit struct {
	kind error
	text string
}

func (u *unfit) Error() string { return u.text }
func (u *unfit) Unwrap() error { return u.kind }

// LeaseRequest is a node's request for a lease.
type LeaseRequest struct {
	Incarnation string
	// TTL is the node's setting for the lease's duration; 0 from nodes of earlier versions,
	// which do not send it.
	TTL time.Duration
	// Profile is the name of the times in the node's configuration.
	Profile string
	// Digest is the newest digest of the node's replica, or zero.
	Digest ledger.Digest
	// Recheck replaces Incarnation with the name of a node that was refused with ErrDiffers. Such
	// a request gets no lease: it asks the leader to compare the node's replica again.
	Recheck string
}

// LeaseGrant is the leader's answer to a granted request.
type LeaseGrant struct {
	// Index is that of the grant in the ledger; 0 from earlier versions, which do not send
	// it.
	Index uint64
	// TTL is how long the lease lasts from the time of the request; 0: as the request says.
	TTL time.Duration
	// Confirmed answers a Recheck: a majority of the nodes agrees with the node's replica.
	Confirmed bool
}

// renewal is a request that waits for the leader's loop.
type renewal struct {
	LeaseRequest
	answer    chan renewalResult // of capacity 1
	confirmed bool               // the result of a recheck
}

type renewalResult struct {
	LeaseGrant
	err error
}

// Renew calls Grant for a node that only sends its incarnation.
func (c *Coordinator) Renew(ctx context.Context, incarnation string) error {
	_, err := c.Grant(ctx, LeaseRequest{Incarnation: incarnation})
	return err
}

// Grant requests a lease and returns when the grant is committed. It serves requests of
// other nodes and of this one.
func (c *Coordinator) Grant(ctx context.Context, request LeaseRequest) (LeaseGrant, error) {
	r := renewal{LeaseRequest: request, answer: make(chan renewalResult, 1)}
	select {
	case c.renewals <- r:
	case <-ctx.Done():
		return LeaseGrant{}, ctx.Err()
	}
	select {
	case done := <-r.answer:
		return done.LeaseGrant, done.err
	case <-ctx.Done():
		return LeaseGrant{}, ctx.Err()
	}
}

// refusal returns why the requesting node must not get a lease, or nil. See leaderDecides.
func (c *Coordinator) refusal(r LeaseRequest) error {
	if r.TTL == 0 || r.TTL == c.cfg.TTL {
		return nil
	}
	return fmt.Errorf("%w: its cluster.profile is %s (a lease lasts %v), that of the leader is %s (%v), and all nodes of a cluster need the same. "+
		"Set cluster.profile: %s in this node's file and restart it; to change the whole cluster, restart the other nodes with %s, the leader last",
		ErrUnfit, r.Profile, r.TTL, c.cfg.Profile, c.cfg.TTL, c.cfg.Profile, r.Profile)
}
