// Package floatingip puts IP addresses on this machine's network interfaces for a few seconds at a
// time, so that the kernel removes them unless they are renewed. It needs Linux. The caller decides
// when the machine may have an address.
package floatingip

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"
)

const (
	// MaxLifetime is the longest lifetime that an address gets.
	MaxLifetime = 3 * time.Second
	// ExpiryDelay is how long an address can outlast its lifetime. Linux checks lifetimes at most once
	// a second, and its timers are coarse.
	ExpiryDelay = 1250 * time.Millisecond
)

// Address is an IP address and the interface that it belongs on.
type Address struct {
	IP        netip.Addr `json:"ip"`
	Interface string     `json:"interface"`
	Index     int        `json:"index"`
}

// link is a network interface with its addresses.
type link struct {
	name     string
	index    int
	prefixes []netip.Prefix
}

// Locate finds the interface for an address: the named one, or else the one whose subnet contains the
// address. If the machine already has the address, the error is a [*PresentError].
func Locate(ip netip.Addr, name string) (Address, error) {
	links, err := listLinks()
	if err != nil {
		return Address{}, fmt.Errorf("list network interfaces: %w", err)
	}
	return locate(links, ip, name)
}

// PresentError reports an address that is already on an interface.
type PresentError struct{ Interface string }

func (e *PresentError) Error() string {
	return "it is already configured on " + e.Interface + "; remove it there, or choose an unused address"
}

func listLinks() (links []link, err error) {
	interfaces, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	for _, i := range interfaces {
		addresses, err := i.Addrs()
		if err != nil {
			return nil, err
		}
		l := link{name: i.Name, index: i.Index}
		for _, a := range addresses {
			if p, err := netip.ParsePrefix(a.String()); err == nil {
				l.prefixes = append(l.prefixes, p)
			}
		}
		links = append(links, l)
	}
	return links, nil
}

func locate(links []link, ip netip.Addr, name string) (Address, error) {
	var found []link
	for _, l := range links {
		inSubnet := false
		for _, p := range l.prefixes {
			switch {
			case p.Addr() == ip:
				return Address{}, &PresentError{l.name}
			case isReserved(p, ip):
				return Address{}, fmt.Errorf("it is the network or broadcast address of %s; choose another address", p.Masked())
			}
			inSubnet = inSubnet || p.Contains(ip)
		}
		if l.name == name || name == "" && inSubnet {
			found = append(found, l)
		}
	}
	switch {
	case len(found) == 1:
		return Address{IP: ip, Interface: found[0].name, Index: found[0].index}, nil
	case len(found) > 1:
		return Address{}, fmt.Errorf("it is in the subnets of both %s and %s; set its interface in the deployment", found[0].name, found[1].name)
	case name != "":
		return Address{}, fmt.Errorf("there is no interface %s; correct the name, or omit it to choose by subnet", name)
	}
	return Address{}, errNoSubnet
}

var errNoSubnet = errors.New("no interface has a subnet that contains it; correct the address, or set its interface in the deployment")

// isReserved reports whether ip is the first or last address of an IPv4 subnet.
func isReserved(subnet netip.Prefix, ip netip.Addr) bool {
	return ip.Is4() && subnet.Bits() < 31 && subnet.Contains(ip) && (!subnet.Contains(ip.Prev()) || !subnet.Contains(ip.Next()))
}
