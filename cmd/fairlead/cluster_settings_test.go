package main

import (
	"context"
	"encoding/json"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// settingsNode is a fake node whose cluster profile can be changed.
type settingsNode struct {
	*fakeNode
	now api.ClusterSettings
}

func (n *settingsNode) ClusterSettings(context.Context) (*api.ClusterSettings, error) {
	return &n.now, nil
}

func (n *settingsNode) SetCluster(_ context.Context, c api.ClusterChange) (*api.ClusterSettings, error) {
	if c.Profile == "moon" {
		return nil, api.BadRequest("cluster.profile %q: want local, lan or wan", c.Profile)
	}
	n.now.Profile, n.now.ProfileLeaseMS = c.Profile, 1500
	for i := range n.now.Nodes {
		n.now.Nodes[i].Restart = n.now.Nodes[i].Profile != c.Profile
	}
	return &n.now, nil
}

func TestClusterSetProfile(t *testing.T) {
	n := &settingsNode{healthyNode(), api.ClusterSettings{Profile: "wan", LeaseMS: 8000, ProfileLeaseMS: 8000, Nodes: []api.NodeSettings{
		{Node: "node-a", Profile: "wan", FileProfile: "wan"}, {Node: "node-b", Profile: "wan", FileProfile: "lan"},
	}}}
	address := serve(t, n)
	r := fairlead(t, "--address", address, "cluster", "settings")
	if want := "profile  wan\nlease    8s\ncluster.profile is ignored in the node files of node-b (lan)\n"; r.code != 0 || r.out != want {
		t.Errorf("settings: %d %q, want %q", r.code, r.out, want)
	}
	r = fairlead(t, "--address", address, "cluster", "set", "profile=lan")
	for _, want := range []string{"profile  lan\nlease    8s\n", "one at a time, to apply the new timeouts: node-a, node-b", "The lease duration will then be 1.5s"} {
		if r.code != 0 || !strings.Contains(r.out, want) {
			t.Errorf("set: %d %q, want %q", r.code, r.out, want)
		}
	}
	var s api.ClusterSettings
	r = fairlead(t, "--address", address, "cluster", "settings", "-o", "json")
	if err := json.Unmarshal([]byte(r.out), &s); err != nil || s.Profile != "lan" || !s.Nodes[1].Restart {
		t.Errorf("as JSON: %v %s", err, r.out)
	}
	for what, want := range map[string]string{"profile=moon": "want local, lan or wan", "profile": "expected profile=local, profile=lan", "gossip=quick": "expected profile=local"} {
		if r := fairlead(t, "--address", address, "cluster", "set", what); r.code != 2 || !strings.Contains(r.err, want) {
			t.Errorf("set %s: %d %q, want 2 and %q", what, r.code, r.err, want)
		}
	}
}

// warningNode warns about every edit, and counts those that it applies.
type warningNode struct {
	*fakeNode
	applied atomic.Int32
}

func (n *warningNode) EditSettings(_ context.Context, e api.SettingsEdit) (*api.ClusterSettings, error) {
	if !e.DryRun {
		n.applied.Add(1)
	}
	return &api.ClusterSettings{Warnings: []string{"This change turns off authentication"}}, nil
}

func TestSettingsWarningsAreConfirmedOnATerminal(t *testing.T) {
	for _, command := range []string{"set listen.http_access=open", "unset listen.http_access"} {
		for _, test := range []struct {
			name, flag, answer string
			terminal, applies  bool
		}{
			{name: "script", applies: true},
			{name: "agreed", terminal: true, answer: "y\n", applies: true},
			{name: "declined", terminal: true, answer: "\n"},
			{name: "yes", terminal: true, flag: "--yes", applies: true},
		} {
			n := &warningNode{fakeNode: healthyNode()}
			env := environment{in: strings.NewReader(test.answer), terminal: test.terminal, keyboard: test.terminal, getenv: func(string) string { return "" }}
			r := fairleadContext(t.Context(), env, strings.Fields("--address "+serve(t, n)+" cluster "+command+" "+test.flag)...)
			asked := strings.Contains(r.err, "turns off authentication") && strings.Contains(r.err, "[y/N]")
			if (n.applied.Load() == 1) != test.applies || (r.code == exitOK) != test.applies || asked != (test.answer != "") {
				t.Errorf("%s, %s: %d changes, result %+v", command, test.name, n.applied.Load(), r)
			}
		}
	}
}
