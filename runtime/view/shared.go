package view

import (
	"cmp"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// sharedStatus combines the nodes' reports about a location that runs on every node. It shows the
// state of the node that is worst off, so that one failing node raises an alert.
func sharedStatus(name string, reports map[string]Report, tally ledger.Tally) (st api.LocationStatus, runs bool) {
	var all []api.LocationStatus
	for _, node := range slices.Sorted(maps.Keys(reports)) {
		if one, ok := reports[node].Locations[name]; ok {
			if all = append(all, one); len(all) == 1 || severity(&one) > severity(&st) {
				st = one
			}
		}
	}
	if st.LastError != "" {
		st.LastError = "on " + st.Node + ": " + st.LastError
	}
	// The ledger also counts the suspended items that no node has inherited yet.
	st.Received, st.InFlight, st.InDoubt, st.Settling, st.Suspended, st.KeptOn = 0, 0, 0, 0, tally.Suspended, nil
	for _, one := range all {
		st.Nodes = append(st.Nodes, one.Node)
		st.Received += one.Received
		st.InFlight += one.InFlight
		st.InDoubt += one.InDoubt
		st.Settling += one.Settling
		st.LastItem, st.NotRemoved = cmp.Or(st.LastItem, one.LastItem), cmp.Or(st.NotRemoved, one.NotRemoved)
		st.ListingSince = earlier(st.ListingSince, one.ListingSince)
		st.Steps = worseSteps(st.Steps, one.Steps)
		for node, n := range one.KeptOn {
			if st.KeptOn == nil {
				st.KeptOn = map[string]int{}
			}
			st.KeptOn[node] += n
		}
	}
	mergeBacklogs(&st, all)
	return st, len(all) > 0
}

func severity(st *api.LocationStatus) int {
	switch {
	case st.State == "backing-off", st.State == "stopped" && st.LastError != "":
		return 4
	case st.State == "waiting-for-spool":
		return 3
	case st.State == "stopped": // starting or draining there
		return -1
	case st.Note != "":
		return 1
	case st.LastError != "":
		return 2
	}
	return 0
}

// locateShared sets the node of a shared location's message: the one that works on it, or that did
// last. An intended message that no node works on is in doubt, unless it is known to be unsent.
func (x *items) locateShared(m *api.Message, i ledger.Item) {
	x.v.cfg.Ledger.View(func(s *pb.State) {
		lock := ledger.LockOf(s, i.Record, i.Key)
		m.Node = cmp.Or(s.GetSessions()[lock.GetIncarnation()].GetNode(), ledger.Keepers(s)[i.Fate.GetEpoch()])
		if i.Fate.GetState() != pb.Fate_INTENDED {
			return
		}
		if m.State = api.MessageInDoubt; lock != nil || m.Node != "" && !i.Fate.HasUnconfirmedSend() && !i.Fate.GetRecall() {
			m.State = api.MessageInFlight
		}
	})
}
