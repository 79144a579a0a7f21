package api

import (
	"context"
	"net/http"
	"net/url"
	"time"
)

// Operator is the part of [Backend] that handles commands for nodes and hosts.
type Operator interface {
	// SetNode runs one of NodeCommands. A drain returns once the node owns nothing. If ctx is
	// done first, the error lists what the node still owns.
	SetNode(ctx context.Context, name, command string) (*NodeReply, error)
	// SetHost runs one of HostCommands.
	SetHost(ctx context.Context, name, command string) (*HostStatus, error)
	// Explain returns one sentence per node that explains why it can or cannot own the host.
	Explain(ctx context.Context, host string) ([]string, error)
}

const (
	// maxCommandTimeout is the longest timeout that a caller can request.
	maxCommandTimeout = time.Hour
	// replyMargin is the part of the client's timeout reserved for the node's response, which is
	// more informative than a local timeout error.
	replyMargin = 2 * time.Second
)

// operatorRoutes registers the routes for node and host commands.
func (s *Server) operatorRoutes(mux *router) {
	mux.Handle("/v1/hosts/{name}/explain", s.only(http.MethodGet, requestTimeout, func(r *http.Request) (any, error) {
		return list(s.backend.Explain(r.Context(), r.PathValue("name")))
	}))
	for _, command := range NodeCommands {
		mux.Handle("/v1/nodes/{name}/"+command, s.command(func(r *http.Request) (any, error) {
			reply, err := s.backend.SetNode(r.Context(), r.PathValue("name"), command)
			if err != nil {
				return nil, err
			}
			return NodeReply{Node: reply.Node, State: reply.State, Moved: orEmpty(reply.Moved), Readiness: reply.Readiness}, nil
		}))
	}
	for _, command := range HostCommands {
		mux.Handle("/v1/hosts/{name}/"+command, s.command(func(r *http.Request) (any, error) {
			return s.backend.SetHost(r.Context(), r.PathValue("name"), command)
		}))
	}
}

// command handles a command without parameters. The body must be absent or an empty object.
func (s *Server) command(a jsonHandler) http.Handler {
	return s.change(func(r *http.Request) (any, error) {
		if r.ContentLength != 0 {
			if err := decode(r, maxSmallBody, &struct{}{}); err != nil {
				return nil, err
			}
		}
		return a(r)
	})
}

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

func (s *Server) nodes(r *http.Request) (any, error) {
	st, err := s.backend.Status(r.Context())
	if err != nil {
		return nil, err
	}
	return statusWithoutNulls(st).Nodes, nil
}

// Nodes returns all nodes.
func (c *Client) Nodes(ctx context.Context) ([]NodeStatus, error) {
	return get[[]NodeStatus](ctx, c, "/v1/nodes", nil)
}

// SetNode implements Operator. It passes ctx's deadline to the node, capped at one hour.
func (c *Client) SetNode(ctx context.Context, name, command string) (*NodeReply, error) {
	var reply NodeReply
	err := c.command(ctx, "/v1/nodes/"+url.PathEscape(name)+"/"+url.PathEscape(command), &reply)
	return &reply, err
}

// SetHost implements Operator. It passes ctx's deadline to the node, capped at one hour.
func (c *Client) SetHost(ctx context.Context, name, command string) (*HostStatus, error) {
	var reply HostStatus
	err := c.command(ctx, "/v1/hosts/"+url.PathEscape(name)+"/"+url.PathEscape(command), &reply)
	return &reply, err
}

func (c *Client) command(ctx context.Context, path string, reply any) error {
	return c.change(ctx, path, struct{}{}, reply)
}

// change sends a mutating request and passes ctx's deadline to the node.
func (c *Client) change(ctx context.Context, path string, body, reply any) error {
	if end, bounded := ctx.Deadline(); bounded {
		left := time.Until(end)
		if left -= min(replyMargin, left/5); left > 0 {
			path += "?timeout=" + min(left, maxCommandTimeout).String()
		}
	}
	return c.call(ctx, http.MethodPost, path, body, reply)
}

// Explain implements Operator.
func (c *Client) Explain(ctx context.Context, host string) ([]string, error) {
	return get[[]string](ctx, c, "/v1/hosts/"+url.PathEscape(host)+"/explain", nil)
}
