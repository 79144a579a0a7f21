package commands

import (
	"fmt"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// fateOf returns a message's fate in this node's replica, or nil.
func (rn *Runner) fateOf(m *api.Message) *pb.Fate {
	return rn.cfg.Groups.Fate(m.Record, m.Key)
}

// unconfirmedWarnings names each port that may already have one of the messages, which a discard or a
// redirect cannot take back. The redirect's target is left out, because it is probed before it sends.
func (rn *Runner) unconfirmedWarnings(messages []api.Message, target string) (warnings []string) {
	byPort := map[string][]string{}
	for i := range messages {
		for _, port := range rn.fateOf(&messages[i]).UnconfirmedPorts() {
			byPort[port] = append(byPort[port], messages[i].ID)
		}
	}
	delete(byPort, target)
	for _, port := range slices.Sorted(maps.Keys(byPort)) {
		which := nameMessages(byPort[port])
		warnings = append(warnings, fmt.Sprintf("%s may have arrived through port %s, because a send was never confirmed; check that destination", which, port))
	}
	return warnings
}

// nameMessages names the first of the messages, and counts the others.
func nameMessages(ids []string) string {
	if len(ids) == 1 {
		return "message " + ids[0]
	}
	return fmt.Sprintf("message %s and %d more", ids[0], len(ids)-1)
}
