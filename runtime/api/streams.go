package api

import (
	"net"
	"net/http"
	"net/netip"
	"sync"
)

// Each event stream ties up a backend goroutine, so a node serves at most maxStreams over the
// network and maxStreamsEach per client address. The unix socket, whose users have full access,
// has its own maxStreams, which remote clients cannot exhaust.
const (
	maxStreams     = 64
	maxStreamsEach = 16
)

// streamSlots counts the event streams.
type streamSlots struct {
	mu     sync.Mutex
	remote int            // excludes the unix socket
	by     map[string]int // by client
}

// take reserves a slot and returns a function that releases it. It returns nil if the client or
// the node is at its limit.
func (s *streamSlots) take(client string) (release func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	limit, remote := maxStreamsEach, 1
	if client == unixPeer {
		limit, remote = maxStreams, 0
	}
	if s.by[client] >= limit || s.remote+remote > maxStreams {
		return nil
	}
	if s.by == nil {
		s.by = map[string]int{}
	}
	s.by[client]++
	s.remote += remote
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.remote -= remote
		if s.by[client]--; s.by[client] == 0 {
			delete(s.by, client)
		}
	}
}

// unixPeer is the peer of requests that come through the unix socket.
const unixPeer = "unix"

// peerOf returns the request's remote address, or unixPeer.
func peerOf(r *http.Request) string {
	if local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr); local != nil && local.Network() == "unix" {
		return unixPeer
	}
	return r.RemoteAddr
}

// clientOf identifies the client machine by its address. For IPv6 it uses the /64 network,
// because one machine can have any number of addresses there.
func clientOf(r *http.Request) string {
	peer := peerOf(r)
	at, err := netip.ParseAddrPort(peer)
	if err != nil {
		return peer
	}
	ip := at.Addr().Unmap().WithZone("")
	if ip.Is4() || ip.IsLoopback() {
		return ip.String()
	}
	return netip.PrefixFrom(ip, 64).Masked().String()
}
