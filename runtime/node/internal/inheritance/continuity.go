package inheritance

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Plan is Decide, and also makes sure that records stay with their source. A location that keeps the
// record of another source skips items, and one that loses its own repeats them. Where the adapter
// does not say which applies, the deployment has to.
func Plan(records *Records, r Request) Decision {
	p := &plan{Request: r, records: records, application: r.Deployment.ApplicationName()}
	p.useStoredIdentities()
	p.Decision = Decide(records, r)
	if len(p.Refusals) > 0 {
		return p.Decision
	}
	assigned := ledger.RecordsFor(records.state, r.Command.GetSources(), r.Command.GetRenamed())
	for _, location := range slices.Sorted(maps.Keys(r.Command.GetSources())) {
		if key := assigned[location]; key != "" {
			p.checkKept(location, key)
		} else {
			p.checkAbandoned(location)
			p.checkStored(location, assigned)
		}
	}
	return p.Decision
}

// useStoredIdentities finds the records that another version of an adapter has stored under a
// different identity, such as before it marked its source. The ledger recognizes only that identity.
func (p *plan) useStoredIdentities() {
	sources := p.Command.GetSources()
	s := p.records.unscoped(func(string, *pb.Record) bool { return true })
	unmatched := maps.Clone(sources)
	for location, key := range ledger.RecordsFor(p.records.state, sources, p.Command.GetRenamed()) {
		delete(unmatched, location)
		delete(s.Records, key)
	}
	if len(unmatched) == 0 {
		return
	}
	for key, r := range s.Records {
		_, removed := ledger.LocationOf(s, key)
		available := removed || p.isOwn(r)
		if !available || !p.respell(r) {
			delete(s.Records, key)
		}
	}
	for location, key := range ledger.RecordsFor(s, unmatched, p.Command.GetRenamed()) {
		stored := p.records.state.Records[key]
		source := sources[location]
		source.Identity = stored.GetSource()
		if source.GetFolder() == s.Records[key].GetFolder() {
			source.Folder = stored.GetFolder()
		}
		if p.isOwn(stored) && stored.GetLocation() != location {
			p.Command.Renamed[location] = stored.GetLocation() // other records may share the stored identity
		}
	}
}

// respell gives the copy of a record the identity that the current adapter derives from its last
// endpoint, and reports whether that is a different one.
func (p *plan) respell(r *pb.Record) bool {
	was := p.records.locationOf(r)
	binary, err := p.Adapter(was.Adapter)
	// A declared source counts if it only repeats an identity that the adapter has derived.
	named := was.Source != "" && was.Source != binary.UnmarkedSource(was.Endpoint)
	if err != nil || named {
		return false
	}
	stored := r.GetSource()
	r.Source = binary.Source(was.Endpoint)
	r.Folder = binary.Folder(was.Endpoint)
	return r.GetSource() != stored
}

// checkKept questions a change after which a location keeps a record.
func (p *plan) checkKept(location, key string) {
	r := p.records.state.Records[key]
	source := p.Command.GetSources()[location]
	if !p.records.used[key] || r.GetSettings() == source.GetSettings() {
		return
	}
	is := p.Deployment.ReceiveLocations[location]
	change := p.unclearChange(is, source, r)
	switch {
	case change == "":
	case p.isDecided(is):
		p.note("location %s keeps the records of %s although %s; if it now reads other items, set `source:` to a new name, or those with known keys are skipped",
			location, r.GetSource(), change)
	default:
		p.askForSource(location, r, change)
	}
}

// unclearChange describes why a location may no longer read the source of its record, or returns "".
func (p *plan) unclearChange(is config.ReceiveLocation, source *pb.Source, r *pb.Record) string {
	was := p.records.locationOf(r)
	binary, _ := p.Adapter(is.Adapter) // validation has found it
	if names := binary.UnclearChanges(was.Endpoint, is.Endpoint); len(names) > 0 {
		return strings.Join(names, ", ") + " changed"
	}
	if is.Source != "" || was.Adapter == "" {
		return ""
	}
	// An identity from another version of the adapter may stand for several sources of this one.
	before := binary.Source(was.Endpoint)
	after := binary.Source(is.Endpoint)
	_, stored := splitScope(r.GetSource())
	_, planned := splitScope(source.GetIdentity())
	storedByOtherVersion := was.Source == "" && stored != before
	outdated := storedByOtherVersion || planned != after
	if outdated && before != after {
		return fmt.Sprintf("its source changed from %s to %s", before, after)
	}
	return ""
}

// checkAbandoned questions a new identity that may only be due to a property that the adapter has added.
func (p *plan) checkAbandoned(location string) {
	is := p.Deployment.ReceiveLocations[location]
	key := ledger.RecordOf(p.records.state, location)
	if !p.records.used[key] || p.isDecided(is) {
		return
	}
	r := p.records.state.Records[key]
	was := p.records.locationOf(r)
	if was.Adapter != is.Adapter {
		return
	}
	binary, _ := p.Adapter(is.Adapter) // validation has found it
	if names := binary.MissingSourceProperties(was.Endpoint); len(names) > 0 {
		p.askForSource(location, r, "it now sets "+strings.Join(names, ", "))
	}
}

// checkStored refuses to leave a listener's stored requests behind under its former path. The ledger
// does not know whether there are any.
func (p *plan) checkStored(location string, assigned map[string]string) {
	is := p.Deployment.ReceiveLocations[location]
	key := ledger.RecordOf(p.records.state, location)
	if p.records.state.Records[key] == nil {
		key = ledger.RecordOf(p.records.state, is.Was)
	}
	r := p.records.state.Records[key]
	if _, former := ledger.LocationOf(p.records.state, key); r == nil || former || p.isDecided(is) {
		return
	}
	was := p.records.locationOf(r)
	binary, _ := p.Adapter(is.Adapter) // validation has found it
	stores := was.Adapter == is.Adapter && was.Keep == config.KeepCluster && binary.Listens()
	if stores && !slices.Contains(slices.Collect(maps.Values(assigned)), key) {
		_, identity := splitScope(r.GetSource())
		p.refuse(location, "endpoint", "any requests that the listener has stored would stay undelivered; "+
			"to take them along, set `source: %q` on the location and leave it set", identity)
	}
}

// isDecided reports whether the user has chosen a location's source. A rollback has no file to edit.
func (p *plan) isDecided(l config.ReceiveLocation) bool {
	return l.Source != "" || p.Command.GetRollbackTo() != 0
}

func (p *plan) askForSource(location string, r *pb.Record, change string) {
	_, identity := splitScope(r.GetSource())
	is := p.Deployment.ReceiveLocations[location]
	binary, _ := p.Adapter(is.Adapter) // validation has found it
	afterward := "leave it set"
	// Without `source:`, the location finds its record only under an identity that can be derived.
	if identity == binary.Source(is.Endpoint) || identity == binary.UnmarkedSource(is.Endpoint) {
		afterward = "remove it after this deployment, so that later changes are checked"
	}
	p.refuse(location, "endpoint", "%s, and the adapter does not declare whether this is still the source that location %s read; "+
		"to keep its delivery records, set `source: %q` on the location and %s; to treat all items as new, set `source:` to a new name",
		change, r.GetLocation(), identity, afterward)
}
