package view

import (
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

func (v *View) renames() (r ledger.Renames) {
	v.cfg.Ledger.View(func(s *pb.State) { r = ledger.RenamesOf(s) })
	return r
}

// currentLocation returns the current name of a message's location, which decides who may see the
// message. It ignores operators' commands, which may come after another source has taken the name.
func currentLocation(r *tracking.Record, renames ledger.Renames) string {
	for _, step := range r.Steps {
		if step.Location != "" && !isCommandStep(step.Kind) {
			return renames.Follow(step.Location, step.At)
		}
	}
	return r.Location
}

func isCommandStep(kind string) bool {
	return kind == tracking.Resumed || kind == tracking.Discarded || isResendStep(kind)
}

// localQuery returns the query that answers a request from this node's stores. The caller filters
// again, but the messages of other locations and applications must not use up the limit.
func (v *View) localQuery(request *peerpb.HistoryRequest) tracking.Query {
	renames := v.renames()
	q := queryOf(request)
	q.FormerNames = renames.FormerNames(q.Location)
	q.Match = func(r *tracking.Record) bool {
		kind := request.GetStepKind()
		if kind != "" && !hasStep(r, kind) {
			return false
		}
		// This node may have only a command, which the caller merges with the other nodes' steps.
		return selectsLocation(request, currentLocation(r, renames)) || selectsLocation(request, renames.Follow(r.Location, r.First))
	}
	return q
}

func selectsLocation(request *peerpb.HistoryRequest, location string) bool {
	if location == "" {
		return true // another node may know it
	}
	if wanted := request.GetLocation(); wanted != "" && wanted != location {
		return false
	}
	applications := request.GetApplications()
	return len(applications) == 0 || slices.Contains(applications, appname.Of(location))
}

func hasStep(r *tracking.Record, kind string) bool {
	return slices.ContainsFunc(r.Steps, func(step tracking.Entry) bool { return step.Kind == kind })
}
