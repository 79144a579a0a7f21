package api

import (
	"context"
	"net/http"
	"time"
)

const (
	// maxDeployBody allows for a file of MaxDeployment bytes plus JSON escaping.
	maxDeployBody = 2*MaxDeployment + 64<<10
	// maxFilesBody allows for 12 MiB of steps' files in base64, with their paths.
	maxFilesBody = 17 << 20
	maxSmallBody = 64 << 10
	// writeSlack is added to a request's timeout to allow for writing the response.
	writeSlack = 5 * time.Second
)

const binaryType = "application/octet-stream"

// handler creates a route's HTTP handler for a server. If the server's backend does not support the
// route, it is not served. Most routes get their handler from read, change or command.
type handler func(*Server) (h http.Handler, supported bool)

// operation answers a request with a value to encode as JSON. B is the interface that it needs from
// the backend: Backend, or an optional one such as BatchManager.
type operation[B any] func(r *http.Request, backend B) (any, error)

// read serves a GET route.
func read[B any](op operation[B]) handler {
	return func(s *Server) (http.Handler, bool) {
		backend, ok := s.backend.(B)
		return s.only(http.MethodGet, requestTimeout, func(r *http.Request) (any, error) { return op(r, backend) }), ok
	}
}

// change serves a POST route, as described at [Server.change].
func change[B any](op operation[B]) handler {
	return func(s *Server) (http.Handler, bool) {
		backend, ok := s.backend.(B)
		return s.change(func(r *http.Request) (any, error) { return op(r, backend) }), ok
	}
}

// command serves a POST route without parameters. The body must be absent or an empty object.
func command[B any](op operation[B]) handler {
	return change(func(r *http.Request, backend B) (any, error) {
		if err := decodeOptional(r, &struct{}{}); err != nil {
			return nil, err
		}
		return op(r, backend)
	})
}

// withBody decodes a JSON body of at most limit bytes, and passes it to op.
func withBody[B, Body any](limit int64, op func(*http.Request, B, Body) (any, error)) operation[B] {
	return func(r *http.Request, backend B) (any, error) {
		var body Body
		if err := decode(r, limit, &body); err != nil {
			return nil, err
		}
		return op(r, backend, body)
	}
}

// streaming serves a route that checks the method and sets its deadlines itself.
func streaming(serve func(*Server, http.ResponseWriter, *http.Request)) handler {
	return func(s *Server) (http.Handler, bool) {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { serve(s, w, r) }), true
	}
}

// jsonHandler handles one request. Its result is written as JSON and its error as a problem.
type jsonHandler func(r *http.Request) (any, error)

// only turns a jsonHandler into an http.Handler for one method, with a timeout.
func (s *Server) only(method string, timeout time.Duration, a jsonHandler) http.Handler {
	return s.timed(method, timeout, func(w http.ResponseWriter, r *http.Request) {
		v, err := a(r)
		if err != nil {
			s.fail(w, r, err)
			return
		}
		if q, ok := s.backend.(QuorumChecker); ok && !q.HasQuorum() {
			w.Header().Set(noQuorumHeader, "true")
		}
		writeJSON(w, http.StatusOK, "application/json", v)
	})
}

// QuorumChecker is a [Backend] that knows whether the cluster has a quorum. Without one,
// responses may be stale, and a response header tells the client so.
type QuorumChecker interface{ HasQuorum() bool }

const noQuorumHeader = "Fairlead-No-Quorum"

// timed restricts next to one method and applies a timeout.
func (s *Server) timed(method string, timeout time.Duration, next http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !s.allow(w, r, method) {
			return
		}
		ctx, cancel := context.WithTimeout(r.Context(), timeout)
		defer cancel()
		// Connection deadlines cut off a peer that sends or reads very slowly. An expired read
		// deadline also cancels r.Context.
		limit := time.Now().Add(timeout + writeSlack)
		rc := http.NewResponseController(w)
		_ = rc.SetReadDeadline(limit)
		_ = rc.SetWriteDeadline(limit)
		next(w, r.WithContext(ctx))
	})
}

func (s *Server) allow(w http.ResponseWriter, r *http.Request, method string) bool {
	if r.Method == method || method == http.MethodGet && r.Method == http.MethodHead {
		return true
	}
	w.Header().Set("Allow", method)
	s.fail(w, r, problem(typeUnspecified, http.StatusText(http.StatusMethodNotAllowed), http.StatusMethodNotAllowed,
		"%s only supports %s", []any{r.URL.Path, method}))
	return false
}
