package api

import (
	"context"
	"net/http"
	"time"
)

const (
	// maxCommandTimeout is the longest timeout that a caller can request.
	maxCommandTimeout = time.Hour
	// replyMargin is the part of the client's timeout reserved for the node's response, which is
	// more informative than a local timeout error.
	replyMargin = 2 * time.Second
)

// LeaderAwaiter is a [Backend] that can wait for a leader.
type LeaderAwaiter interface {
	// AwaitLeader returns when the cluster has a leader, when it cannot elect one, or when ctx
	// is done. It reports no error, because the operation that needs the leader will.
	AwaitLeader(ctx context.Context)
}

// change handles a mutating request. During a leader election, the request waits for the result.
// The caller can set the timeout with ?timeout=10m, since a drain takes as long as the work in
// flight.
func (s *Server) change(a jsonHandler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		timeout, err := commandTimeout(r)
		if err != nil {
			s.fail(w, r, err)
			return
		}
		s.only(http.MethodPost, timeout, func(r *http.Request) (any, error) {
			if b, ok := s.backend.(LeaderAwaiter); ok {
				b.AwaitLeader(r.Context())
			}
			// The node may only now have learned that the cluster requires authentication.
			if PrincipalFrom(r.Context()) == nil && peerOf(r) != unixPeer {
				if _, p := s.admit(r); p != nil {
					return nil, p
				}
			}
			return a(r)
		}).ServeHTTP(w, r)
	})
}

func commandTimeout(r *http.Request) (time.Duration, error) {
	v := r.URL.Query().Get("timeout")
	if v == "" {
		return changeTimeout, nil
	}
	d, err := time.ParseDuration(v)
	if err != nil || d <= 0 || d > maxCommandTimeout {
		return 0, BadRequest("invalid timeout=%q: must be a duration such as 90s, at most %s", v, maxCommandTimeout)
	}
	return d, nil
}
