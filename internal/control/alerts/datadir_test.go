package alerts

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestDataDirAlerts(t *testing.T) {
	for _, c := range []struct {
		name   string
		dir    api.DataDir
		quorum bool
		want   string // in the first alert; empty if no alert is expected
	}{
		{"plenty", api.DataDir{FreeBytes: 2 << 30, TotalBytes: 500 << 30}, true, ""},
		{"a small disk", api.DataDir{FreeBytes: 50 << 20, TotalBytes: 64 << 20}, true, ""},
		{"unknown size", api.DataDir{}, true, ""},
		{"low", api.DataDir{FreeBytes: 900 << 20, TotalBytes: 500 << 30}, true, "node a has only 900 MiB of disk space left: the disk with data_dir /data"},
		{"full", api.DataDir{TotalBytes: 64 << 20}, true, "the disk of node a is full: writes to its ledger and queues can fail (data_dir /data)"},
		{"full without quorum", api.DataDir{TotalBytes: 64 << 20}, false, "no quorum: the ledger cannot be written because the disk of node a is full"},
		{"over quota", api.DataDir{FreeBytes: 2 << 30, TotalBytes: 4 << 30, WriteError: "disk quota exceeded"}, false, "disk quota exceeded"},
		{"slow", api.DataDir{SlowWriteMS: 2000}, true, "the disk of node a is too slow: ledger writes to data_dir /data take 2000 ms"},
		{"an outdated copy", api.DataDir{Copy: &api.DataDirCopy{Alert: true}}, true, "node a runs on a copy"},
		{"a harmless copy", api.DataDir{Copy: &api.DataDirCopy{}}, true, ""},
	} {
		c.dir.Path = "/data"
		alerts := With(&api.Status{
			Cluster: api.ClusterStatus{Quorum: c.quorum},
			Nodes:   []api.NodeStatus{{Name: "a", State: "alive", Voter: true, DataDir: &c.dir}},
		}, Facts{})
		if (len(alerts) == 0) != (c.want == "") || len(alerts) > 0 && !strings.Contains(alerts[0].Text, c.want) {
			t.Errorf("%s: got %+v, want %q", c.name, alerts, c.want)
		}
	}
}

func TestNoQuorumBlamesSlowDisksOnlyIfTheyExplainIt(t *testing.T) {
	fast, slow := &api.DataDir{}, &api.DataDir{Path: "/data", SlowWriteMS: 2000}
	for _, c := range []struct {
		name, leader string
		dirs         [3]*api.DataDir // nil if the node does not respond
		want         string
	}{
		{"a slow leader", "a", [3]*api.DataDir{slow, fast, fast}, "the disk of node a is too slow"},
		{"a slow majority", "", [3]*api.DataDir{fast, slow, slow}, "the disk of node c is too slow"},
		{"a slow follower", "b", [3]*api.DataDir{slow, fast, fast}, "start or reconnect"},
		{"a missing majority", "", [3]*api.DataDir{slow, nil, nil}, "start or reconnect"},
	} {
		s := &api.Status{Cluster: api.ClusterStatus{Leader: c.leader, Voters: []string{"a", "b", "c"}}}
		for i, name := range s.Cluster.Voters {
			s.Nodes = append(s.Nodes, api.NodeStatus{Name: name, State: "alive", Voter: true, DataDir: c.dirs[i]})
		}
		for _, text := range []string{With(s, Facts{})[0].Text, NoQuorum(s).Text} {
			if !strings.Contains(text, c.want) || strings.Contains(text, "slow") == strings.Contains(text, "start") {
				t.Errorf("%s: got %q, want %q", c.name, text, c.want)
			}
		}
	}
}

func TestFullDiskSuggestsDrainOnlyIfHostsCanMove(t *testing.T) {
	full := api.NodeStatus{Name: "a", State: "alive", DataDir: &api.DataDir{TotalBytes: 64 << 20}}
	for want, nodes := range map[bool][]api.NodeStatus{false: {full}, true: {full, {Name: "b", State: "alive"}}} {
		text := With(&api.Status{Cluster: api.ClusterStatus{Quorum: true}, Nodes: nodes}, Facts{})[0].Text
		if strings.Contains(text, "fairlead node drain a") != want {
			t.Errorf("%d nodes: got %q", len(nodes), text)
		}
	}
}
