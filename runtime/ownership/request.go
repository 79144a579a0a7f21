package ownership

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
)

// ErrUnfit means that no incarnation of this node gets a lease until the cause is fixed.
var ErrUnfit = errors.New("this node cannot get a lease")

// ErrDiverged is an ErrUnfit that lasts until the node restarts with a new replica, or until a
// majority of the nodes turns out to agree with its replica.
var ErrDiverged = fmt.Errorf("%w: its ledger replica has diverged from the other nodes", ErrUnfit)

// Unfit returns an error that wraps kind, either ErrUnfit or ErrDiverged, and has the remote
// node's text.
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
	// TTL is the node's configured lease duration. It is 0 from older versions, which do not
	// send it.
	TTL time.Duration
	// Profile is the name of the node's configured timing profile.
	Profile string
	// Digest is the newest digest of the node's replica, or zero.
	Digest ledger.Digest
	// Recheck is set instead of Incarnation to the name of a node that was rejected with
	// ErrDiverged. Such a request is not granted a lease; it asks the leader to compare the
	// node's replica again.
	Recheck string
}

// LeaseGrant is the leader's response to a successful request.
type LeaseGrant struct {
	// Index is the ledger index of the grant. It is 0 from older versions, which do not send it.
	Index uint64
	// TTL is the lease duration, measured from when the request was sent. If it is 0, the
	// requested TTL applies.
	TTL time.Duration
	// Confirmed is the result of a Recheck. It is set if a majority of the nodes agrees with the
	// node's replica.
	Confirmed bool
}

// renewal is a request queued for the leader's loop.
type renewal struct {
	LeaseRequest
	answer    chan renewalResult // capacity 1
	confirmed bool               // the result of a recheck
}

type renewalResult struct {
	LeaseGrant
	err error
}

// Grant requests a lease and returns once the grant is committed. It serves both local and
// remote requests.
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

// refusal rejects a node whose configured TTL differs from the leader's. It applies while the ledger
// is too old to store the TTL, when the leader could otherwise expire a lease that is still in use.
func (c *Coordinator) refusal(r LeaseRequest) error {
	if r.TTL == 0 || r.TTL == c.cfg.TTL {
		return nil
	}
	return fmt.Errorf("%w: its cluster.profile is %s (lease TTL %v) but the leader's is %s (%v), and all nodes must use the same profile. Set cluster.profile: %s in this node's file and restart it, or change the whole cluster by restarting the other nodes with %s, the leader last",
		ErrUnfit, r.Profile, r.TTL, c.cfg.Profile, c.cfg.TTL, c.cfg.Profile, r.Profile)
}
