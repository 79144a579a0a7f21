package floatingip

import (
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestLocate(t *testing.T) {
	on := func(name string, prefixes ...string) link {
		l := link{name: name}
		for _, p := range prefixes {
			l.prefixes = append(l.prefixes, netip.MustParsePrefix(p))
		}
		return l
	}
	links := []link{on("eth0", "192.0.2.11/24", "fd00::11/64", "10.0.0.1/8"), on("eth1", "198.51.100.11/24", "10.1.0.1/16")}
	for _, c := range []struct{ ip, name, want string }{
		{"192.0.2.50", "", "eth0"},
		{"fd00::50", "", "eth0"},
		{"198.51.100.50", "", "eth1"},
		{"203.0.113.5", "eth1", "eth1"},
		{"10.1.0.50", "eth1", "eth1"},
		{"10.1.0.50", "", "it is in the subnets of both"},
		{"203.0.113.5", "", "no interface has a subnet"},
		{"192.0.2.50", "eth2", "there is no interface eth2"},
		{"198.51.100.11", "eth0", "it is already configured on eth1"},
		{"192.0.2.255", "", "it is the network or broadcast address"},
	} {
		a, err := locate(links, netip.MustParseAddr(c.ip), c.name)
		got := a.Interface
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s on %q: got %q, want %q", c.ip, c.name, got, c.want)
		}
	}
}

func TestUnreadableJournalIsWaitedOut(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		dir, began := t.TempDir(), time.Now()
		if err := os.WriteFile(filepath.Join(dir, journalName), []byte("{"), 0o600); err != nil {
			t.Fatal(err)
		}
		for range 2 { // only the first has to wait
			if _, err := OpenJournal(dir, slog.New(slog.DiscardHandler)); err != nil {
				t.Fatal(err)
			}
		}
		if got := time.Since(began); got != MaxLifetime+ExpiryDelay {
			t.Errorf("waited %v, want %v", got, MaxLifetime+ExpiryDelay)
		}
	})
}
