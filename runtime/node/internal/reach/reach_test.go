package reach

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// x is a location, and y and z are ports.
var x, y, z = Endpoint{"x", true}, Endpoint{"y", false}, Endpoint{"z", false}

// network maps each node to the names of the endpoints that it reaches. Other nodes do not answer.
type network struct {
	mu          sync.Mutex
	reaches     map[string]string
	connections int
}

func (n *network) probe(_ context.Context, node string, e Endpoint) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	names, up := n.reaches[node]
	switch {
	case !up:
		return ErrNoAnswer
	case !strings.Contains(names, e.Name):
		return errors.New("timeout")
	}
	n.connections++
	return nil
}

func situation(owner string, down ...Endpoint) Situation {
	in := Situation{Endpoints: []Endpoint{x, y, z}, Down: map[Endpoint]string{}}
	in.Candidates = slices.DeleteFunc([]string{"a", "b", "c"}, func(n string) bool { return n == owner })
	for _, e := range down {
		in.Down[e] = "timeout"
	}
	return in
}

func TestSearch(t *testing.T) {
	for name, c := range map[string]struct {
		a, b, c     string
		down        Endpoint
		atLimit     bool
		to, warning string
	}{
		"location":                {a: "yz", b: "xyz", c: "xyz", down: x, to: "b"},
		"second candidate":        {a: "xz", b: "xz", c: "xyz", down: y, to: "c"},
		"down for all":            {a: "xz", b: "xz", c: "xz", down: y},
		"not the network":         {a: "xyz", b: "xyz", c: "xyz", down: y},
		"another is down for all": {a: "x", b: "xy", down: y, to: "b"},
		"would lose another":      {a: "xz", b: "xy", down: y, warning: "b cannot reach the destination of port z"},
		"at the limit":            {a: "xz", b: "xyz", down: y, atLimit: true, warning: "host move"},
	} {
		t.Run(name, func(t *testing.T) {
			n := &network{reaches: map[string]string{"a": c.a, "b": c.b, "c": c.c}}
			s := &Search{Node: "a", Probe: n.probe}
			in := situation("a", c.down)
			in.AtLimit = c.atLimit
			to := ""
			if move := s.Next(t.Context(), in, time.Now()); move != nil {
				to = move.To
			}
			if to != c.to {
				t.Errorf("moves to %q, want %q", to, c.to)
			}
			if got := s.Warnings()[c.down]; (got == "") != (c.warning == "") || !strings.Contains(got, c.warning) {
				t.Errorf("warning %q, want %q", got, c.warning)
			}
			s.Next(t.Context(), situation("a"), time.Now())
			if got := s.Warnings(); len(got) > 0 {
				t.Errorf("warnings after the recovery: %v", got)
			}
		})
	}
}

func TestGroupNeverReturnsInAnyNetwork(t *testing.T) {
	sets := []string{"", "x", "y", "z", "xy", "xz", "yz", "xyz"}
	for i := range 8 * 8 * 8 {
		n := &network{reaches: map[string]string{"a": sets[i%8], "b": sets[i/8%8], "c": sets[i/64]}}
		var owners []string
		for move := (&Move{To: "a"}); move != nil; {
			if slices.Contains(owners, move.To) {
				t.Fatalf("%v: returns to %s after %v", n.reaches, move.To, owners)
			}
			owners = append(owners, move.To)
			s := &Search{Node: move.To, Probe: n.probe}
			down := s.Probe.all(t.Context(), s.Node, []Endpoint{x, y, z}).failed
			move = s.Next(t.Context(), situation(s.Node, down...), time.Now())
		}
	}
}

func TestPartnerReturnsBetweenProbes(t *testing.T) {
	first := errors.New("timeout")
	var once sync.Once
	s := &Search{Node: "a", Probe: func(context.Context, string, Endpoint) (err error) {
		once.Do(func() { err = first })
		return err
	}}
	if move := s.Next(t.Context(), situation("a", y), time.Now()); move != nil {
		t.Errorf("got %+v, want no move", move)
	}
}

func TestOnlySuccessfulProbesBackOff(t *testing.T) {
	n := &network{reaches: map[string]string{"a": "x", "b": "x"}}
	s := &Search{Node: "a", Probe: n.probe}
	now := time.Now()
	for end := now.Add(time.Hour); now.Before(end); now = now.Add(5 * time.Second) {
		s.Next(t.Context(), situation("a", x, y), now)
	}
	if n.connections > 8 {
		t.Errorf("%d connections in an hour, want at most 8", n.connections)
	}
	n.reaches["b"] = "xy"
	if s.Next(t.Context(), situation("a", x, y), now) == nil {
		t.Error("no move as soon as b reaches y")
	}
}

func TestResetOfFailoverLimitEndsDelay(t *testing.T) {
	n := &network{reaches: map[string]string{"a": "", "b": "x"}}
	s := &Search{Node: "a", Probe: n.probe}
	in := situation("a", x)
	in.AtLimit = true
	s.Next(t.Context(), in, time.Now())
	if s.Next(t.Context(), situation("a", x), time.Now()) == nil {
		t.Error("no move")
	}
}

func sampleDeployment() *config.Deployment {
	return &config.Deployment{
		Hosts: map[string]config.Host{"h": {Clustered: true}, "other": {Clustered: true}, "everywhere": {}},
		ReceiveLocations: map[string]config.ReceiveLocation{
			"x": {Host: "h", Enabled: true, To: []string{"z", "remote"}}, "disabled": {Host: "h"},
		},
		SendPorts: map[string]config.SendPort{
			"y": {Host: "h"}, "z": {Host: "everywhere"}, "unused": {Host: "everywhere"}, "remote": {Host: "other"},
		},
	}
}

func TestEndpointsOf(t *testing.T) {
	if got, want := EndpointsOf(&pb.State{}, sampleDeployment(), "h"), []Endpoint{x, y, z}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestStandby(t *testing.T) {
	const problem = "cannot reach the destination of port y"
	for _, c := range []struct{ failback, preferred, failure, want string }{
		{"immediate", "a b", "", problem},
		{"window", "a", "", problem},
		{"never", "", "y is unreachable from a (timeout) but reachable from b", problem},
		{"never", "a b", "handler exited", ""},
		{"immediate", "b a", "", ""},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			group := config.Group{Name: "h", PreferredOwners: strings.Fields(c.preferred), Failback: config.Failback{Mode: c.failback}}
			v := &deployed.Version{Deployment: sampleDeployment(), Groups: []config.Group{group}}
			state := &pb.State{Groups: map[string]*pb.Group{"h": {Owner: "b", Epoch: 2, Failures: []*pb.Failure{{Node: "a", Reason: c.failure}}}}}
			n := &network{reaches: map[string]string{"a": "x"}} // z is down for all
			s := &Standby{Node: "a", Probe: n.probe}
			expect := func(when, want string) {
				t.Helper()
				for range repeatRounds {
					s.compareAll(t.Context(), s.follow(state, v))
				}
				if got := s.Problem("h"); got != want {
					t.Errorf("%s: got %q, want %q", when, got, want)
				}
			}
			expect("while the owner does not answer", "")
			n.reaches["b"] = "xy"
			expect("while only the owner reaches y", c.want)
			n.reaches["a"] = "xy"
			expect("after the repair", "")
			if n.connections > 3 {
				t.Errorf("%d connections, want at most 3", n.connections)
			}
		})
	}
}
