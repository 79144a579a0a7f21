package floatingip

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"
)

const ethernetAddressLength = 6

// Announce updates the neighbors' caches, which otherwise point to the previous owner for up to a
// minute. It does nothing on an interface that has no Ethernet address.
func (a Address) Announce() error {
	i, err := net.InterfaceByIndex(a.Index)
	switch {
	case err != nil:
	case len(i.HardwareAddr) != ethernetAddressLength:
	case a.IP.Is4():
		err = a.sendARP(i.HardwareAddr)
	default:
		err = a.sendAdvertisement(i.HardwareAddr)
	}
	if err != nil {
		return fmt.Errorf("announce address %s on %s: %w", a.IP, a.Interface, err)
	}
	return nil
}

// sendARP broadcasts an ARP announcement (RFC 5227, section 2.3).
func (a Address) sendARP(mac net.HardwareAddr) error {
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return err
	}
	header := []byte{0, 1, 8, 0, ethernetAddressLength, net.IPv4len, 0, 1} // Ethernet, IPv4, request
	packet := slices.Concat(header, mac, a.IP.AsSlice(), make([]byte, ethernetAddressLength), a.IP.AsSlice())
	err = unix.Sendto(fd, packet, 0, &unix.SockaddrLinklayer{
		Protocol: binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_ARP)),
		Ifindex:  a.Index, Halen: ethernetAddressLength, Addr: [8]byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff},
	})
	return errors.Join(err, unix.Close(fd))
}

// sendAdvertisement sends an unsolicited neighbor advertisement (RFC 4861, section 7.2.6).
func (a Address) sendAdvertisement(mac net.HardwareAddr) error {
	const advertisement, override, targetLinkAddress, hopLimit = 136, 0x20, 2, 255
	fd, err := unix.Socket(unix.AF_INET6, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.IPPROTO_ICMPV6)
	if err != nil {
		return err
	}
	header := []byte{advertisement, 0, 0, 0, override, 0, 0, 0} // the kernel adds the checksum
	packet := slices.Concat(header, a.IP.AsSlice(), []byte{targetLinkAddress, 1}, mac)
	return errors.Join(
		unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_HOPS, hopLimit),
		unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_LOOP, 0),
		unix.Sendto(fd, packet, 0, &unix.SockaddrInet6{Addr: netip.IPv6LinkLocalAllNodes().As16(), ZoneId: uint32(a.Index)}),
		unix.Close(fd),
	)
}
