package netns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

const sampleInterval = 10 * time.Millisecond

// sampler looks for two nodes that have a floating address, or that answer the same ARP request.
type sampler struct {
	stop func()

	mu         sync.Mutex
	violations map[string]bool
	// observed has the kinds of observations for each node, which show that the sampler works.
	observed map[string]bool
}

func startSampler(t *testing.T) *sampler {
	t.Helper()
	s := &sampler{violations: map[string]bool{}, observed: map[string]bool{}}
	var handles [2]*netlink.Handle
	for i := range handles {
		ns, err := netns.GetFromName(space(i))
		must(t, err)
		handles[i], err = netlink.NewHandleAt(ns, unix.NETLINK_ROUTE)
		must(t, errors.Join(err, ns.Close()))
		t.Cleanup(handles[i].Close)
	}
	probe := openARPProbe(t)
	ctx, cancel := context.WithCancel(t.Context())
	var tasks sync.WaitGroup
	s.stop = func() { cancel(); tasks.Wait() }
	t.Cleanup(s.stop)
	tasks.Go(func() {
		for pause.For(ctx, sampleInterval) {
			s.sampleInterfaces(handles)
			s.sampleARP(probe)
		}
	})
	return s
}

func (s *sampler) record(in map[string]bool, format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	in[fmt.Sprintf(format, args...)] = true
}

// sampleInterfaces reads the first node before and after the second, so that a move between two reads
// does not look like an overlap.
func (s *sampler) sampleInterfaces(handles [2]*netlink.Handle) {
	var lists [3][]netlink.Addr
	for i := range lists {
		lists[i], _ = handles[i%2].AddrList(nil, netlink.FAMILY_ALL) // a renewal can interrupt the listing
	}
	for _, ip := range []string{floating4, floating6} {
		has := 0
		for i, list := range lists {
			if slices.ContainsFunc(list, func(a netlink.Addr) bool { return a.IP.String() == ip }) {
				has++
				s.record(s.observed, "node %d has %s", i%2, ip)
			}
		}
		if has == len(lists) {
			s.record(s.violations, "both nodes have %s", ip)
		}
	}
}

// arpProbe is a station on the bridge. It has its own interface, so that the replies that it gets do not
// update the clients' neighbor cache.
type arpProbe struct {
	fd   int
	link *net.Interface
	// sent counts the requests. Each has its own sender address, which the replies repeat.
	sent     int
	answered map[netip.Addr]string
}

// arpProtocol is ETH_P_ARP in network byte order.
const arpProtocol = 0x0608

func openARPProbe(t *testing.T) *arpProbe {
	t.Helper()
	must(t, runAll("ip link add probe type veth peer name probehub", "ip link set probehub master br0 up", "ip link set probe arp off up"))
	t.Cleanup(func() { must(t, runAll("ip link del probe")) })
	link, err := net.InterfaceByName("probe")
	must(t, err)
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	must(t, err)
	t.Cleanup(func() { must(t, unix.Close(fd)) })
	must(t, unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: arpProtocol, Ifindex: link.Index}))
	return &arpProbe{fd: fd, link: link, answered: map[netip.Addr]string{}}
}

// sampleARP reads the replies to earlier requests and sends another.
func (s *sampler) sampleARP(p *arpProbe) {
	target, reply := netip.MustParseAddr(floating4).AsSlice(), make([]byte, 28)
	for {
		if _, err := unix.Read(p.fd, reply); err != nil {
			break
		}
		if reply[7] != 2 || !slices.Equal(reply[14:18], target) {
			continue
		}
		mac, request := net.HardwareAddr(reply[8:14]).String(), netip.AddrFrom4([4]byte(reply[24:28]))
		if other := p.answered[request]; other != "" && other != mac {
			s.record(s.violations, "%s and %s answer the same ARP request", other, mac)
		}
		p.answered[request] = mac
		s.record(s.observed, "%s answers ARP", mac)
	}
	p.sent++
	sender := netip.AddrFrom4([4]byte{10, 77, 0, byte(100 + p.sent%100)})
	delete(p.answered, sender)
	request := slices.Concat([]byte{0, 1, 8, 0, 6, 4, 0, 1}, p.link.HardwareAddr, sender.AsSlice(), make([]byte, 6), target)
	everyone := &unix.SockaddrLinklayer{Protocol: arpProtocol, Ifindex: p.link.Index, Halen: 6, Addr: [8]byte{255, 255, 255, 255, 255, 255}}
	_ = unix.Sendto(p.fd, request, 0, everyone) // check notices if there are no replies
}

func (s *sampler) check(t *testing.T) {
	t.Helper()
	s.stop()
	for violation := range s.violations {
		t.Error(violation)
	}
	if len(s.observed) != 6 {
		t.Errorf("the sampler saw %v, want both nodes with both addresses and answering ARP", s.observed)
	}
}
