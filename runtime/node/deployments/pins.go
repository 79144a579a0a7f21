package deployments

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// describePins adds to a reply which binary each changed pin selects. The checksums do not show
// that, because a node prefers its installed binary.
func (dp *Deployer) describePins(reply *api.DeployReply, before config.Pins, ch *change) error {
	for _, adapter := range slices.Sorted(maps.Keys(ch.written.HostsByAdapter())) {
		oldPin := before[adapter].SHA256
		pin := ch.written.Adapters[adapter].SHA256
		if slices.Equal(oldPin, pin) {
			continue
		}
		was := dp.selected(adapter, oldPin)
		next := dp.selected(adapter, pin)
		missing := next == "" && len(pin) > 0
		unpinnedRollback := ch.rollbackTo != 0 && len(pin) == 0
		switch {
		case missing && dp.cfg.AdapterPush:
			return api.Invalid(dp.whyMissing(adapter, pin[0], "push the file first"))
		case missing: // without pushes, an upgrade may pin the file first and install it later
			why := dp.whyMissing(adapter, pin[0], "copy the file to node.adapter_dirs")
			reply.Warnings = append(reply.Warnings, "warning: "+why+"; until then, its hosts can neither start nor fail over")
		case next == "": // adapterGaps reports it
		case next != was:
			reply.Differences = append(reply.Differences, fmt.Sprintf("adapter %s: will run %s", adapter, next))
		case unpinnedRollback:
			reply.Warnings = append(reply.Warnings, fmt.Sprintf("warning: adapter %s stays at the installed %s, because deployment %d has no pin; "+
				"to run an earlier version, push or copy its file and pin it", adapter, next, ch.rollbackTo))
		default:
			reply.Differences = append(reply.Differences, fmt.Sprintf("adapter %s: stays at %s", adapter, next))
		}
	}
	return nil
}

// selected lists the binaries that the running members choose for a pin, or returns "".
func (dp *Deployer) selected(adapter string, pin []string) string {
	var binaries []string
	dp.cfg.Ledger.View(func(s *pb.State) {
		for _, session := range planning.NewestSessions(s) {
			if a := ledger.AdapterOn(session, adapter, pin); a != nil && session.GetRole() != "witness" {
				binaries = append(binaries, fmt.Sprintf("version %s (%.12s)", a.GetVersion(), a.GetSha256()))
			}
		}
	})
	slices.Sort(binaries)
	return strings.Join(slices.Compact(binaries), " and ")
}

// whyMissing explains why no member has a pinned binary. supply tells how to provide the file.
func (dp *Deployer) whyMissing(adapter, sum, supply string) string {
	why := fmt.Sprintf("no running member has a binary of %s with checksum %s; compare it with `fairlead adapter list --json`, or %s", adapter, sum, supply)
	dp.cfg.Ledger.View(func(s *pb.State) {
		for node, session := range planning.NewestSessions(s) {
			if problem := session.GetAdapterStore().GetProblems()[sum]; problem != "" {
				why = fmt.Sprintf("node %s cannot use the binary: %s; fix the cause, or pin another binary", node, problem)
			}
		}
	})
	return "adapters." + adapter + ".sha256: " + why
}
