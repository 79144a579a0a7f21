package view

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/internal/historypages"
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

// isFormerName reports whether the last location with the name now has another one.
func isFormerName(name string, renames ledger.Renames) bool {
	return renames.Follow(name, time.Now()) != name
}

// addRenamedPorts lets a filter find the ledger's messages by the current names of their ports.
func (x *items) addRenamedPorts(ctx context.Context, messages []api.Message) {
	isRenamed := func(port string) bool { return x.currentName(port) != "" }
	for i := range messages {
		m := &messages[i]
		if !slices.ContainsFunc(m.Pending, isRenamed) && !slices.ContainsFunc(m.Delivered, isRenamed) {
			continue
		}
		x.addLedgerOutcomes(ctx, messages[i:i+1])
		for j := range m.Ports {
			m.Ports[j].RenamedTo = x.currentName(m.Ports[j].Port)
		}
	}
}

// historyMatcher matches the messages that the nodes find in their histories. These have their
// location's current name, but a filter may use the name under which they were recorded.
type historyMatcher struct {
	// condition has the filter's Where, and scope has the rest.
	scope, condition *api.MessageMatcher
	renames          ledger.Renames
}

func newHistoryMatcher(f api.MessageFilter, renames ledger.Renames) (h historyMatcher, err error) {
	// Bulk commands select suspended messages, and must not follow a name into another application.
	if f.State != api.MessageSuspended {
		h.renames = renames
	}
	if isFormerName(f.Location, h.renames) {
		f.Location = "" // the nodes have matched it
	}
	if h.condition, err = (api.MessageFilter{Where: f.Where, History: true}).Matcher(); err != nil {
		return h, err
	}
	f.Where = ""
	h.scope, err = f.Matcher()
	return h, err
}

// matches gives the condition a former name only if it has that name as a string. Trying every name
// would make location != "new" select the location's own messages.
func (h historyMatcher) matches(m api.Message, r *tracking.Record) (bool, error) {
	if ok, err := h.scope.Matches(&m); !ok || err != nil {
		return false, err
	}
	where := strings.ReplaceAll(h.condition.Filter.Where, "'", `"`)
	for _, step := range r.Steps {
		if strings.Contains(where, `"`+step.Location+`"`) && isFormerName(step.Location, h.renames) {
			m.Location = step.Location
			break
		}
	}
	return h.condition.Matches(&m)
}

// localQuery returns the query that answers a request from this node's stores. The caller filters
// again, but the messages of other locations and applications must not use up the limit.
func (v *View) localQuery(request *peerpb.HistoryRequest) tracking.Query {
	renames := v.renames()
	q := historypages.QueryOf(request)
	q.FormerNames = renames.FormerNames(q.Location)
	wanted := q.Location
	if isFormerName(wanted, renames) {
		wanted = "" // the store selects the steps with that name
	}
	selects := func(location string) bool { return selectsLocation(wanted, request.GetApplications(), location) }
	q.Match = func(r *tracking.Record) bool {
		kind := request.GetStepKind()
		if kind != "" && !hasStep(r, kind) {
			return false
		}
		// This node may have only a command, which the caller merges with the other nodes' steps.
		return selects(currentLocation(r, renames)) || selects(renames.Follow(r.Location, r.First))
	}
	return q
}

func selectsLocation(wanted string, applications []string, location string) bool {
	if location == "" {
		return true // another node may know it
	}
	if wanted != "" && wanted != location {
		return false
	}
	return len(applications) == 0 || slices.Contains(applications, appname.Of(location))
}

func hasStep(r *tracking.Record, kind string) bool {
	return slices.ContainsFunc(r.Steps, func(step tracking.Entry) bool { return step.Kind == kind })
}
