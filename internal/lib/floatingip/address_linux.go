package floatingip

import (
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Renew adds the address or restarts its lifetime. The lifetime is rounded down to whole seconds and
// limited to MaxLifetime.
func (a Address) Renew(lifetime time.Duration) error {
	seconds := int(min(lifetime, MaxLifetime) / time.Second)
	if seconds < 1 { // netlink takes 0 to mean forever
		return fmt.Errorf("lifetime %v is less than a second", lifetime)
	}
	address := a.netlinkAddress()
	address.ValidLft, address.PreferedLft = seconds, seconds
	if a.IP.Is6() {
		// A deprecated address is not chosen as the source of the machine's own connections.
		// Duplicate address detection would delay a takeover by a second.
		address.PreferedLft, address.Flags = 0, unix.IFA_F_NODAD|unix.IFA_F_NOPREFIXROUTE
	}
	if err := netlink.AddrReplace(a.device(), address); err != nil {
		return fmt.Errorf("add it to %s: %w", a.Interface, err)
	}
	return nil
}

// Remove removes the address. It returns nil if the address is certain to be gone.
func (a Address) Remove() error {
	err := netlink.AddrDel(a.device(), a.netlinkAddress())
	if err != nil && !errors.Is(err, unix.EADDRNOTAVAIL) && !errors.Is(err, unix.ENODEV) && !errors.Is(err, unix.ENXIO) {
		return fmt.Errorf("remove address %s from %s: %w", a.IP, a.Interface, err)
	}
	return nil
}

// CheckLink returns an error if the interface is down or has no carrier.
func (a Address) CheckLink() error {
	l, err := netlink.LinkByIndex(a.Index)
	switch {
	case err != nil:
		return fmt.Errorf("interface %s: %w", a.Interface, err)
	case l.Attrs().RawFlags&unix.IFF_RUNNING == 0:
		return fmt.Errorf("interface %s is down; check its link", a.Interface)
	}
	return nil
}

func (a Address) device() netlink.Link {
	return &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: a.Index, Name: a.Interface}}
}

// netlinkAddress has a full-length prefix, so that the address adds no route to the subnet and does
// not become the machine's source address.
func (a Address) netlinkAddress() *netlink.Addr {
	return &netlink.Addr{IPNet: &net.IPNet{IP: a.IP.AsSlice(), Mask: net.CIDRMask(a.IP.BitLen(), a.IP.BitLen())}}
}
