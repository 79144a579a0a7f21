package access

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
)

// listening returns the addresses on which the node's own processes accept "tcp" connections or
// "udp" packets.
func listening(t *testing.T, n *cluster.Node, network string) (addresses []string) {
	t.Helper()
	processes, err := n.Processes()
	check(t, err)
	own := map[string]bool{}
	for _, p := range processes {
		descriptors, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", p.PID))
		for _, path := range descriptors {
			target, _ := os.Readlink(path)
			own[target] = true
		}
	}
	state := map[string]string{"tcp": "0A", "udp": "07"}[network] // listening, and not connected
	for _, table := range []string{network, network + "6"} {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/net/%s", n.PID(), table)) // IPv6 may be off
		for line := range strings.Lines(string(text)) {
			if f := strings.Fields(line); len(f) > 9 && f[3] == state && own["socket:["+f[9]+"]"] {
				addresses = append(addresses, loopbackAddress(t, f[1]))
			}
		}
	}
	slices.Sort(addresses)
	return slices.Compact(addresses)
}

// loopbackAddress decodes an address of /proc/net/tcp.
func loopbackAddress(t *testing.T, field string) string {
	t.Helper()
	host, port, _ := strings.Cut(field, ":")
	raw, err := hex.DecodeString(host)
	check(t, err)
	for word := range slices.Chunk(raw, 4) {
		binary.NativeEndian.PutUint32(word, binary.BigEndian.Uint32(word))
	}
	number, err := strconv.ParseUint(port, 16, 16)
	check(t, err)
	ip, _ := netip.AddrFromSlice(raw)
	if ip = ip.Unmap(); !ip.IsLoopback() {
		t.Fatalf("a node that was given a loopback address listens on %s port %d", ip, number)
	}
	return netip.AddrPortFrom(ip, uint16(number)).String()
}
