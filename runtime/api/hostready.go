package api

import "net/http"

// hostReadyPath, followed by a host's name, is the health check for load balancers.
const hostReadyPath = "/readyz/hosts/"

// HostChecker is a [Backend] that can tell load balancers where a host runs.
type HostChecker interface {
	// HostReady returns nil if this node should get the host's connections. It does not block. The
	// error is shown to callers who are not authenticated.
	HostReady(host string) error
}

func (s *Server) hostReady(r *http.Request) (any, error) {
	checker, ok := s.backend.(HostChecker)
	if !ok {
		return nil, Unavailable("this node does not check hosts")
	}
	if err := checker.HostReady(r.PathValue("name")); err != nil {
		return nil, Unavailable("%v", err)
	}
	return Health{Status: "ready"}, nil
}
