package httpserver

import (
	"container/list"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"sync"
	"time"
)

// connection is the state that the requests of one connection share. They run one at a time.
type connection struct {
	conn net.Conn
	// trustedBy is the location that last verified the client certificate, at trustedAt.
	trustedBy *Location
	trustedAt time.Time
}

type connectionKey struct{}

func withConnection(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, connectionKey{}, &connection{conn: conn})
}

func connectionOf(r *http.Request) *connection {
	return r.Context().Value(connectionKey{}).(*connection)
}

// connectionLimit limits the connections of a port. At the limit, a new connection replaces the one
// that has been without a request for the longest time, so silent clients cannot lock others out.
type connectionLimit struct {
	mu sync.Mutex
	// open maps each connection to its place in idle, or to nil while it has a request.
	open map[net.Conn]*list.Element
	idle list.List
}

// track records a change of state. It returns a connection that must be closed, or nil.
func (c *connectionLimit) track(conn net.Conn, state http.ConnState, limit int) (excess net.Conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	place, known := c.open[conn]
	if place != nil {
		c.idle.Remove(place)
	}
	switch {
	case !known && state != http.StateNew: // it was closed as excess
	case state == http.StateActive:
		c.open[conn] = nil
	case state == http.StateNew || state == http.StateIdle:
		c.open[conn] = c.idle.PushBack(conn)
	default:
		delete(c.open, conn)
	}
	if state != http.StateNew || len(c.open) <= limit {
		return nil
	}
	excess = c.idle.Remove(c.idle.Front()).(net.Conn)
	delete(c.open, excess)
	return excess
}

// drop closes a connection without a TLS close notification, which could block.
func drop(c net.Conn) { _ = belowTLS(c).Close() }

// hasHungUp reports whether the client has left. net/http notices that only after the request's body
// has been read, which is all that other systems than Linux offer.
func hasHungUp(r *http.Request) bool {
	c, ok := belowTLS(connectionOf(r).conn).(interface{ HasHungUp() bool })
	return ok && c.HasHungUp()
}

func belowTLS(c net.Conn) net.Conn {
	if secure, ok := c.(*tls.Conn); ok {
		return secure.NetConn()
	}
	return c
}
