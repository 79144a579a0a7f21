package membership

import (
	"errors"
	"log"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// cable is a real network connection that can be cut.
type cable struct {
	*memberlist.NetTransport
	out atomic.Bool
}

func newCable(t *testing.T) *cable {
	t.Helper()
	n, err := memberlist.NewNetTransport(&memberlist.NetTransportConfig{BindAddrs: []string{"127.0.0.1"}, Logger: log.New(testWriter{}, "", 0)})
	if err != nil {
		t.Fatal(err)
	}
	return &cable{NetTransport: n}
}

type testWriter struct{}

func (testWriter) Write(p []byte) (int, error) { return len(p), nil }

var errOut = errors.New("the cable is out")

func (c *cable) WriteToAddress(b []byte, a memberlist.Address) (time.Time, error) {
	if c.out.Load() {
		return time.Now(), nil
	}
	return c.NetTransport.WriteToAddress(b, a)
}

func (c *cable) WriteTo(b []byte, addr string) (time.Time, error) {
	return c.WriteToAddress(b, memberlist.Address{Addr: addr})
}

func (c *cable) DialAddressTimeout(a memberlist.Address, timeout time.Duration) (net.Conn, error) {
	if c.out.Load() {
		return nil, errOut
	}
	return c.NetTransport.DialAddressTimeout(a, timeout)
}

func (c *cable) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	return c.DialAddressTimeout(memberlist.Address{Addr: addr}, timeout)
}

func TestNodesRejoinAfterLongPartition(t *testing.T) {
	t.Parallel()
	cables := []*cable{newCable(t), newCable(t), newCable(t)}
	var ms []*Membership
	for i, name := range []string{"a", "b", "c"} {
		cfg := Config{Node: name, transport: cables[i], gossipToDead: time.Millisecond}
		if i > 0 {
			cfg.Join = []string{ms[0].Address()}
		}
		ms = append(ms, gossip(t, cfg))
	}
	everybody := func(state State) {
		t.Helper()
		for i, m := range ms {
			for j, other := range []string{"a", "b", "c"} {
				if i != j {
					sees(t, m, other, string(state), in(state))
				}
			}
		}
	}
	everybody(Alive)
	for _, c := range cables {
		c.out.Store(true)
	}
	everybody(Dead)
	// memberlist itself has forgotten the dead nodes by now, and does not search for them.
	until(t, "memberlist to forget the dead", func() bool {
		for _, m := range ms {
			if m.list.NumMembers() != 1 {
				return false
			}
		}
		return true
	})
	for _, c := range cables {
		c.out.Store(false)
	}
	everybody(Alive)
}

var until = await.Until

func TestLiveSeedsAreNotContactedAgain(t *testing.T) {
	a := gossip(t, Config{Node: "a"})
	_, port, err := net.SplitHostPort(a.Address())
	if err != nil {
		t.Fatal(err)
	}
	// A name with an empty label fails to resolve without waiting for a DNS server.
	b := gossip(t, Config{Node: "b", Join: []string{"localhost:" + port, a.Address(), "does-not-exist..invalid:1", "no port"}})
	sees(t, b, "a", "alive", in(Alive))
	sees(t, a, "b", "alive", in(Alive))
	if absent := b.joinTargets(false); len(absent) != 0 {
		t.Errorf("join targets = %v", absent)
	}
	if absent := b.joinTargets(true); !slices.Contains(absent, a.Address()) {
		t.Errorf("join targets at startup = %v", absent)
	}
	if absent := a.joinTargets(true); len(absent) != 0 {
		t.Errorf("join targets without seeds = %v", absent)
	}
	stop(t, a)
	sees(t, b, "a", "left", in(Left))
	if absent := b.joinTargets(false); len(absent) == 0 {
		t.Error("a lost seed is not a join target")
	}
}

func TestLeaveIsAnnouncedAndRemembered(t *testing.T) {
	a := gossip(t, Config{Node: "a"})
	b := gossip(t, Config{Node: "b", Join: []string{a.Address()}})
	sees(t, a, "b", "alive", in(Alive))
	sees(t, b, "a", "alive", in(Alive)) // Leave only waits for peers that b knows
	for range 2 {
		if err := b.Leave(t.Context()); err != nil {
			t.Errorf("Leave: %v", err)
		}
	}
	sees(t, a, "b", "left", in(Left))
	stop(t, b)
	if err := b.Leave(t.Context()); err != nil {
		t.Errorf("Leave after Stop: %v", err)
	}
}

func TestDepartedNodesAreForgottenAfterOneDay(t *testing.T) {
	now := time.Unix(0, 0)
	tb := newTable(nil, func() time.Time { return now })
	tb.update(Member{Name: "a", State: Alive}, nil)
	tb.update(Member{Name: "b", State: Alive}, nil)
	now = now.Add(time.Hour)
	tb.update(Member{Name: "b", State: Dead}, nil)
	now = now.Add(forgetAfter)
	tb.update(Member{Name: "b", State: Dead}, nil) // not a state change, so the timer keeps running
	tb.forget()
	if len(tb.all()) != 2 {
		t.Errorf("forgotten too soon: %v", tb.all())
	}
	now = now.Add(time.Second)
	tb.forget()
	if _, ok := tb.get("b"); ok || len(tb.all()) != 1 {
		t.Errorf("not forgotten: %v", tb.all())
	}
}

func TestStoppedNodeIsContactedWhileItsSeedIsDown(t *testing.T) {
	seed := gossip(t, Config{Node: "a"})
	b := gossip(t, Config{Node: "b", Join: []string{seed.Address()}})
	c := gossip(t, Config{Node: "c", Join: []string{seed.Address()}})
	for _, m := range []*Membership{seed, b} {
		sees(t, m, "c", "alive", in(Alive))
	}
	sees(t, c, "b", "alive", in(Alive))
	address := c.Address()
	stop(t, c)
	sees(t, b, "c", "left", in(Left))
	stop(t, seed)
	until(t, "the stopped node to be a join target", func() bool { return slices.Contains(b.joinTargets(false), address) })
}
