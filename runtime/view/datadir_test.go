package view

import (
	"fmt"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestCopiedDataDirectoryAlert(t *testing.T) {
	now := time.Now()
	copied := func(lastUsed, found time.Duration) *api.DataDirCopy {
		return &api.DataDirCopy{LastUsed: now.Add(-lastUsed * time.Hour), Found: now.Add(-found * time.Hour)}
	}
	resumed := func(ago time.Duration) []*pb.Event {
		return []*pb.Event{{Kind: "node-resumed", Node: "0", AtMs: now.Add(-ago * time.Hour).UnixMilli()}}
	}
	for _, c := range []struct {
		name   string
		copies []*api.DataDirCopy // one per voter
		events []*pb.Event
		want   bool // alert for the first voter
	}{
		{"a single node", []*api.DataDirCopy{copied(9, 2)}, resumed(3), true},
		{"acknowledged", []*api.DataDirCopy{copied(9, 2)}, resumed(1), false},
		{"a day later", []*api.DataDirCopy{copied(99, 25)}, nil, false},
		{"one of three", []*api.DataDirCopy{copied(9, 2), nil, nil}, nil, false},
		{"two of three", []*api.DataDirCopy{copied(9, 2), copied(8, 1), nil}, nil, true},
		{"one at a time", []*api.DataDirCopy{copied(6, 5), copied(4, 3), copied(2, 1)}, nil, false},
	} {
		var nodes []api.NodeStatus
		for i, one := range c.copies {
			nodes = append(nodes, api.NodeStatus{Name: fmt.Sprint(i), Voter: true, DataDir: &api.DataDir{Copy: one}})
		}
		if flagCopiedDataDirs(nodes, len(nodes), c.events, now); c.copies[0].Alert != c.want {
			t.Errorf("%s: alert is %v, want %v", c.name, !c.want, c.want)
		}
	}
}
