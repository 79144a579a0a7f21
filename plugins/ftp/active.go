package main

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/internal/lib/neterr"
	"github.com/fairlead-io/fairlead/sdk"
)

// Values of the data_mode property.
const (
	modePassive = "passive"
	modeActive  = "active"
)

// activeMode holds the properties for active mode, in which the server opens the data connections.
type activeMode struct {
	Mode    string `json:"data_mode" jsonschema:"enum=passive,enum=active,default=passive" jsonschema_description:"Which side opens data connections: passive (this node connects to the server) or active (the server connects to this node, using EPRT or PORT)."`
	Ports   string `json:"active_ports,omitempty" jsonschema_description:"With data_mode: active, the local port range for data connections, such as 40000-40100. It must contain at least as many ports as connections. By default, any free port is used."`
	Address string `json:"active_address,omitempty" jsonschema_description:"With data_mode: active, the IP address that the server should connect to. Set it if this node is behind NAT."`
}

func (a activeMode) problems(connections int) []error {
	var errs []error
	if a.Mode != modeActive {
		for property, value := range map[string]string{"active_ports": a.Ports, "active_address": a.Address} {
			if value != "" {
				errs = append(errs, sdk.PropertyErrorf(property, "has no effect with data_mode: %s; set data_mode: active", a.Mode))
			}
		}
		return errs
	}
	first, last, err := a.ports()
	switch {
	case err != nil:
		errs = append(errs, sdk.PropertyErrorf("active_ports", "%v", err))
	case first > 0 && last-first+1 < connections:
		errs = append(errs, sdk.PropertyErrorf("active_ports", "%s contains %d ports, fewer than connections (%d)", a.Ports, last-first+1, connections))
	}
	if addr, err := netip.ParseAddr(a.Address); a.Address != "" && (err != nil || addr.Zone() != "" || addr.IsUnspecified()) {
		errs = append(errs, sdk.PropertyErrorf("active_address", "%q is not an IP address that a server can connect to; use an address such as 203.0.113.7", a.Address))
	}
	return errs
}

// ports returns the port range, or 0, 0 for any port.
func (a activeMode) ports() (first, last int, err error) {
	if a.Ports == "" {
		return 0, 0, nil
	}
	from, to, ranged := strings.Cut(a.Ports, "-")
	if !ranged {
		to = from
	}
	low, err := strconv.ParseUint(strings.TrimSpace(from), 10, 16)
	high, err2 := strconv.ParseUint(strings.TrimSpace(to), 10, 16)
	if err != nil || err2 != nil || low == 0 || high < low {
		return 0, 0, fmt.Errorf("%q is not a port range; use a range such as 40000-40100", a.Ports)
	}
	return int(low), int(high), nil
}

// activeState is shared by all sessions of an endpoint.
type activeState struct {
	// noEPRT is set once the server has refused EPRT and accepted PORT.
	noEPRT atomic.Bool
	// turn rotates listeners through the port range.
	turn atomic.Uint32
}

// placeholderPassiveReply satisfies the library, which has no active mode. Its address is never dialed.
const placeholderPassiveReply = "227 (0,0,0,0,0,1)"

// goActive implements active mode by intercepting the library's PASV. It opens a listener,
// announces it to the server, and returns a fake PASV reply. When the library then dials, dial
// hands it the pending activeConn.
func (s *session) goActive() (reply string, err error) {
	s.dropAwaited()
	a, err := s.listen()
	if err != nil {
		return fmt.Sprintf("425 %v", err), nil
	}
	raw := s.track(a)
	if raw == nil {
		return "", net.ErrClosed
	}
	if err := s.announce(a.listener.Addr().(*net.TCPAddr)); err != nil {
		_ = raw.Close()
		if !isRefusal(err) {
			return "", err
		}
		// Any other code could be mistaken for a refusal of the transfer command.
		return fmt.Sprintf("425 %v; set data_mode: passive", err), nil
	}
	s.awaited = raw
	return placeholderPassiveReply, nil
}

// dropAwaited closes the listener of a transfer that never started.
func (s *session) dropAwaited() {
	if s.awaited != nil {
		_ = s.awaited.Close()
		s.awaited = nil
	}
}

// listen opens a listener on the local address of the control connection.
func (s *session) listen() (*activeConn, error) {
	local, err := netip.ParseAddrPort(s.control.LocalAddr().String())
	if err != nil {
		return nil, fmt.Errorf("data_mode: active: the control connection has no address: %w", err)
	}
	peer, err := netip.ParseAddrPort(s.control.RemoteAddr().String())
	if err != nil {
		return nil, fmt.Errorf("data_mode: active: the server has no address: %w", err)
	}
	first, last, err := s.end.props.ports()
	if err != nil {
		return nil, err
	}
	n := last - first + 1
	start := int(s.end.active.turn.Add(1))
	for i := range n {
		port := first + (start+i)%n
		l, err := (&net.ListenConfig{}).Listen(s.opCtx, "tcp", netip.AddrPortFrom(local.Addr(), uint16(port)).String()) // a valid port
		if err == nil {
			return &activeConn{listener: l.(*net.TCPListener), from: peer.Addr().Unmap(), ctx: s.opCtx, timeout: s.end.props.Timeout.D()}, nil
		}
		if !errors.Is(err, neterr.ErrAddressInUse) {
			return nil, fmt.Errorf("data_mode: active: %w", err)
		}
	}
	return nil, fmt.Errorf("data_mode: active: all ports in active_ports (%s) are in use; widen the range", s.end.props.Ports)
}

// announce sends the listener's address to the server with EPRT or PORT.
func (s *session) announce(at *net.TCPAddr) error {
	addr := at.AddrPort().Addr().Unmap().WithZone("")
	if told := s.end.props.activeMode.Address; told != "" {
		addr, _ = netip.ParseAddr(told) // checked by Validate
		addr = addr.Unmap()
	}
	family := 1
	if addr.Is6() {
		family = 2
	}
	if family == 2 || !s.end.active.noEPRT.Load() {
		_, _, err := s.command("EPRT |%d|%s|%d|", family, addr, at.Port)
		if err == nil || !isRefusal(err) {
			return err
		}
		if family == 2 {
			return fmt.Errorf("the server refuses active mode: EPRT: %w", err)
		}
	}
	_, _, err := s.command("PORT %s,%d,%d", strings.ReplaceAll(addr.String(), ".", ","), at.Port>>8, at.Port&0xff)
	if err == nil {
		s.end.active.noEPRT.Store(true)
	} else if isRefusal(err) {
		return fmt.Errorf("the server refuses active mode: EPRT and PORT: %w", err)
	}
	return err
}
