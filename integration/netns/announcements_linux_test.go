package netns

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// firstAnnouncements is the number of announcements that follow a takeover in quick succession: five
// for each address.
const firstAnnouncements = 10

// moveUnannounced moves the group away from node i, and drops the new owner's first announcements.
func (s *site) moveUnannounced(t *testing.T, i int) (err error) {
	t.Helper()
	announcements := []string{
		fmt.Sprintf("protocol arp u32 match u32 %#x 0xffffffff at 24", netip.MustParseAddr(floating4).AsSlice()), // the target
		"protocol ipv6 u32 match ip6 dst ff02::1/128",
	}
	for node := range 2 { // on a busy machine, the group may move back
		must(t, s.net.dropMatching(node, true, announcements))
		defer func() { err = errors.Join(err, s.net.restorePackets(node, true)) }()
	}
	if _, err := s.c.Move(t.Context(), host, s.c.Nodes[1-i].Name); err != nil {
		return err
	}
	await.Success(t, floatingWithin, func() error {
		if got := max(dropped(t, 0), dropped(t, 1)); got < firstAnnouncements {
			return fmt.Errorf("dropped %d announcements, want %d", got, firstAnnouncements)
		}
		return nil
	})
	return nil
}

// dropped returns the number of node i's outgoing packets that dropMatching has dropped.
func dropped(t *testing.T, i int) int {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), floatingWithin)
	defer cancel()
	out, err := exec.CommandContext(ctx, "tc", "-n", space(i), "-s", "qdisc", "show", "dev", "eth0").Output()
	must(t, err)
	count := regexp.MustCompile(`(?s)bfifo.*?dropped (\d+)`).FindSubmatch(out)
	if count == nil {
		t.Fatalf("no drop counter in %q", out)
	}
	n, err := strconv.Atoi(string(count[1]))
	must(t, err)
	return n
}

// misdirectClients points the clients' neighbor cache at another machine, as a late reply from a former
// owner would. With the long locktime, only an announcement can replace the IPv4 entry.
func misdirectClients(t *testing.T) {
	t.Helper()
	must(t, os.WriteFile("/proc/sys/net/ipv4/neigh/br0/locktime", []byte("360000"), 0))
	for _, ip := range []string{floating4, floating6} {
		must(t, runAll("ip neigh replace "+ip+" lladdr 02:00:0a:4d:00:99 nud reachable dev br0"))
	}
}
