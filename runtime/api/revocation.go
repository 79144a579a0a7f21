package api

import (
	"context"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

const (
	// recheckEvery is how often the credentials of an idle or stalled response are checked.
	recheckEvery = time.Second
	// catchUpWithin limits the wait for a node that has a leader but no lease yet.
	catchUpWithin = 10 * time.Second
	catchUpPoll   = 50 * time.Millisecond
)

// serveAdmitted serves a request for as long as its credentials stay valid. Requests on the unix
// socket have no credentials that could be revoked.
func (s *Server) serveAdmitted(rec *recorder, r *http.Request, next http.Handler) {
	if peerOf(r) == unixPeer || isPublic(r.URL.Path) {
		next.ServeHTTP(rec, r)
		return
	}
	original := r.Clone(r.Context()) // the router modifies r
	recheck := func() error {
		if _, p := s.admit(original); p != nil {
			return p
		}
		return nil
	}
	if PrincipalFrom(r.Context()) != nil && s.router.roleFor(r) != RoleViewer {
		err := s.awaitCurrent(r.Context())
		if err == nil {
			err = recheck()
		}
		if err != nil {
			s.fail(rec, r, err)
			return
		}
	}
	if r.Method == http.MethodPost {
		// A fully received command runs to completion and gets its reply, because it may be the
		// command that revokes the caller's own token.
		r.Body = checkedBody{r.Body, recheck}
		next.ServeHTTP(rec, r)
		return
	}
	ctx, cancel := context.WithCancel(r.Context())
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer cancel()
	watcher.Go(func() {
		for pause.For(ctx, recheckEvery) {
			if recheck() != nil && ctx.Err() == nil {
				cancel()
				_ = http.NewResponseController(rec).SetWriteDeadline(time.Now()) // unblocks a stalled write
			}
		}
	})
	rec.beforeWrite = recheck
	next.ServeHTTP(rec, r.WithContext(ctx))
}

// awaitCurrent returns nil when the node is known to have the cluster's current tokens. A node gets
// a lease only from a leader, and only after its replica has caught up. A node that is cut off may
// have missed a revocation, so it serves only what viewers may read.
func (s *Server) awaitCurrent(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, catchUpWithin)
	defer cancel()
	for {
		if b, ok := s.backend.(LeaderAwaiter); ok {
			b.AwaitLeader(ctx)
		}
		err := s.backend.Ready(ctx)
		if err == nil {
			return nil
		}
		if q, ok := s.backend.(QuorumChecker); !ok || !q.HasQuorum() || !pause.For(ctx, catchUpPoll) {
			return Unavailable("%v; this node cannot check whether your credentials were revoked: use another node, or this node's socket", err)
		}
	}
}

// checkedBody fails when the sender's credentials are revoked while the body is still arriving.
type checkedBody struct {
	io.ReadCloser

	check func() error
}

func (b checkedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if revoked := b.check(); revoked != nil {
		return 0, revoked
	}
	return n, err
}
