package guardian

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/transport"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

const (
	// warmPeers is the number of peers to connect to while the descendants are being killed.
	warmPeers = 3
	// stagger is the delay between calls to successive peers. The first peer is the leader,
	// which usually responds within this time.
	stagger = 25 * time.Millisecond
	// callTimeout is the timeout for one call. A peer without a leader may wait for an election.
	callTimeout = time.Second
	// minRetryDelay is the delay after a round in which no peer accepted the notice. It doubles
	// up to maxRetryDelay.
	minRetryDelay = 50 * time.Millisecond
	maxRetryDelay = 500 * time.Millisecond
)

var errNoPeers = errors.New("no other node is known")

// Notifier delivers notices to the peers' cluster ports. Safe for concurrent use.
type Notifier struct{ tls atomic.Pointer[tls.Config] }

// SetTLS sets the TLS configuration for later notices, or disables TLS if it is nil; see
// transport.Config.
func (m *Notifier) SetTLS(secured *tls.Config) { m.tls.Store(secured) }

// Prepare connects to the first peers; see Config.Prepare.
func (m *Notifier) Prepare(peers []string) Notification {
	e := &notification{peers: peers, conns: map[string]*grpc.ClientConn{}}
	for i, address := range peers {
		conn, err := transport.Dial(address, m.tls.Load())
		if err != nil {
			e.bad = append(e.bad, err) // not an address
			continue
		}
		e.conns[address] = conn
		if i < warmPeers {
			conn.Connect()
		}
	}
	return e
}

type notification struct {
	peers []string
	conns map[string]*grpc.ClientConn
	bad   []error
}

// Deliver implements Notification.
func (e *notification) Deliver(ctx context.Context, n Notice) error {
	defer func() {
		for _, conn := range e.conns {
			_ = conn.Close()
		}
	}()
	var reachable []string
	for _, address := range e.peers {
		if e.conns[address] != nil {
			reachable = append(reachable, address)
		}
	}
	if len(reachable) == 0 {
		return errors.Join(append(e.bad, errNoPeers)...)
	}
	return deliver(ctx, reachable, func(ctx context.Context, address string) error {
		_, err := peerpb.NewPeerClient(e.conns[address]).Died(ctx, &peerpb.DiedRequest{Node: n.Node, Proof: n.Proof, Reason: n.Reason})
		if err != nil {
			return fmt.Errorf("node at %s: %w", address, err)
		}
		return nil
	})
}

// deliver calls the peers in rounds until one accepts the notice or ctx ends.
func deliver(ctx context.Context, peers []string, call func(ctx context.Context, address string) error) error {
	for failures := 0; ; failures++ {
		err := round(ctx, peers, call)
		if err == nil {
			return nil
		}
		if !pause.For(ctx, pause.Doubling(minRetryDelay, maxRetryDelay, failures)) {
			return errors.Join(ctx.Err(), err)
		}
	}
}

// round calls the peers in order. Each call starts after the stagger delay, or immediately if
// all earlier calls have failed. round returns nil after the first success, and always waits for
// its calls to finish.
func round(ctx context.Context, peers []string, call func(ctx context.Context, address string) error) error {
	ctx, cancel := context.WithCancel(ctx)
	answers := make(chan error, len(peers))
	begun, answered := 0, 0
	defer func() {
		cancel()
		for ; answered < begun; answered++ {
			<-answers //nolint:errcheck // the round is decided; this only waits for the remaining calls
		}
	}()
	next := time.NewTimer(0)
	defer next.Stop()
	var errs []error
	for answered < len(peers) {
		var due <-chan time.Time
		if begun < len(peers) {
			due = next.C
		}
		select {
		case <-due:
			address := peers[begun]
			begun++
			next.Reset(stagger)
			go func() { // round receives the answer
				ctx, cancel := context.WithTimeout(ctx, callTimeout)
				defer cancel()
				answers <- call(ctx, address)
			}()
		case err := <-answers:
			answered++
			if err == nil {
				return nil
			}
			errs = append(errs, err)
			if answered == begun {
				next.Reset(0)
			}
		case <-ctx.Done():
			return errors.Join(append(errs, ctx.Err())...)
		}
	}
	return errors.Join(errs...)
}
