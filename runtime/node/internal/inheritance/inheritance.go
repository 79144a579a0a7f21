// Package inheritance decides which delivery records may pass from one application to another,
// and from one endpoint or adapter version to the next.
//
// The ledger gives a new location any unused record with the same source identity, whichever
// application it belongs to. All replicas and releases must agree on that, so the decision is
// made before a command is proposed, and is carried in the command: a location that must not
// inherit gets an identity that no other application has.
package inheritance

import (
	"fmt"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Request is a planned deployment or rollback.
type Request struct {
	// Deployment has qualified names.
	Deployment *config.Deployment
	// Command is the deployment's command. Decide changes its Sources and Renamed.
	Command *pb.Deploy
	// MayDeploy reports whether the caller has the right to deploy an application.
	MayDeploy func(application string) bool
	// Adapter returns an adapter's binary.
	Adapter func(name string) (handler.Binary, error)
}

// Decision is the result of Decide.
type Decision struct {
	// Refusals are the reasons why the command must not be proposed.
	Refusals []string
	// Notes describe the locations that start without a record that the user may expect them to have.
	Notes []string
}

// Decide changes a command so that it inherits a record of another application only if the caller
// may deploy both, and the location is declared or certain to continue the record's location.
func Decide(records *Records, r Request) Decision {
	p := &plan{Request: r, records: records, application: r.Deployment.ApplicationName(), allowed: map[string][]string{}}
	for _, source := range r.Command.GetSources() {
		_, source.Identity = splitScope(source.GetIdentity())
	}
	own := p.match()
	for _, location := range slices.Sorted(maps.Keys(r.Command.GetSources())) {
		p.examine(location, records.state.Records[own[location]])
	}
	if len(p.Refusals) > 0 {
		return p.Decision
	}
	wanted := p.match()
	for _, location := range slices.Sorted(maps.Keys(r.Command.GetRenamed())) {
		record := records.state.Records[wanted[location]]
		if was := p.declaredMove(location, record); was != "" && record.GetLocation() != was {
			p.note("location %s does not get the records of %s: was applies only to a new location, and to a removed one with the same source and folder", location, was)
		}
	}
	p.steer(wanted)
	return p.Decision
}

type plan struct {
	Request
	Decision
	records     *Records
	application string
	// allowed has the keys of other applications' records that each location may inherit.
	allowed map[string][]string
}

func (p *plan) isOwn(r *pb.Record) bool { return appname.Of(r.GetLocation()) == p.application }

func (p *plan) mayInherit(location, key string) bool {
	return key == "" || p.isOwn(p.records.state.Records[key]) || slices.Contains(p.allowed[location], key)
}

// match returns the records that the ledger would assign if it knew only the application's own and
// the allowed ones, and ignored scopes.
func (p *plan) match() map[string]string {
	allowed := slices.Concat(slices.Collect(maps.Values(p.allowed))...)
	s := p.records.unscoped(func(key string, r *pb.Record) bool { return p.isOwn(r) || slices.Contains(allowed, key) })
	matched := ledger.RecordsFor(s, p.Command.GetSources(), p.Command.GetRenamed())
	maps.DeleteFunc(matched, func(location, key string) bool { return !p.mayInherit(location, key) })
	return matched
}

// declaredMove returns the location of another application that was names, unless the move has
// already happened. record is the location's record, or nil.
func (p *plan) declaredMove(location string, record *pb.Record) string {
	was := p.Command.GetRenamed()[location]
	if appname.Of(was) == p.application || slices.Contains(record.GetNames(), was) {
		return ""
	}
	return was
}

// examine decides on each record of another application that a location could inherit. own is the
// record that the location has in its application, or nil.
func (p *plan) examine(location string, own *pb.Record) {
	source := p.Command.GetSources()[location]
	was := p.declaredMove(location, own)
	if was != "" && !p.MayDeploy(appname.Of(was)) {
		p.refuse(location, "was", "moving location %s here requires the right to deploy both applications; ask an admin to deploy this version", fullName(was))
		return
	}
	isCandidate := func(*pb.Record) bool { return true }
	switch {
	case was != "":
		isCandidate = func(r *pb.Record) bool { return r.GetLocation() == was }
	case own == nil || own.GetFolder() != source.GetFolder():
	case own.GetLocation() == location || own.GetSettings() == source.GetSettings():
		return
	default: // only an exact match is better than the application's own record
		isCandidate = func(r *pb.Record) bool { return r.GetSettings() == source.GetSettings() }
	}
	for _, key := range p.records.unused {
		if r := p.records.state.Records[key]; !p.isOwn(r) && isCandidate(r) && p.records.hasSource(r, source) {
			p.examineRecord(location, key, was != "")
		}
	}
}

func (p *plan) examineRecord(location, key string, declared bool) {
	l := p.Deployment.ReceiveLocations[location]
	r := p.records.state.Records[key]
	binary, _ := p.Adapter(l.Adapter) // validation has found it
	// A record that has had the location's name is returning, as after a rollback.
	returning := slices.Contains(r.GetNames(), location)
	sameSettings := r.GetSettings() == p.Command.GetSources()[location].GetSettings()
	match := same
	switch {
	case declared:
	case binary.Listens():
		// Ports get reassigned, so an address alone does not make two listeners the same flow.
		sameName := returning || appname.Local(r.GetLocation()) == appname.Local(location)
		samePort := sameSettings || sameAddress(binary, l.Endpoint, p.records.endpointOf(r))
		if !sameName || !samePort {
			match = different
		}
	case l.Source == "" && !returning && !sameSettings:
		match = compare(binary, l.Endpoint, p.records.endpointOf(r), r.GetFolder())
	}
	switch {
	case match == same && p.MayDeploy(appname.Of(r.GetLocation())):
		p.allowed[location] = append(p.allowed[location], key)
	case !p.records.hasItems[key]:
	case match == different || binary.Listens(): // a listener cannot receive another's requests again
		if p.MayDeploy(appname.Of(r.GetLocation())) {
			p.note("location %s does not get the records of the removed location %s; to move them, add the location with `was: %[2]s`", location, fullName(r.GetLocation()))
		}
	case match == same:
		p.refuse(location, "endpoint", "reads the same items as the removed location %s, whose records only a user who may deploy both applications can move; "+
			"ask an admin to deploy this version, or set `source:` to a new name to treat all items as new", fullName(r.GetLocation()))
	default:
		p.refuse(location, "endpoint", "may read the same items as the removed location %s; set `was: %[1]s` to take over its records, "+
			"or set `source:` to a new name to treat all items as new", fullName(r.GetLocation()))
	}
}

// steer changes the command until the ledger assigns the wanted records, or at least no forbidden one.
func (p *plan) steer(wanted map[string]string) {
	sources := p.Command.GetSources()
	for location, source := range sources {
		source.Identity = p.scopeFor(source, wanted[location]) + source.GetIdentity()
	}
	assigned := ledger.RecordsFor(p.records.state, sources, p.Command.GetRenamed())
	for location, key := range wanted {
		if assigned[location] != key { // other applications' records make the match ambiguous
			p.Command.Renamed[location] = p.records.state.Records[key].GetLocation()
		}
	}
	// Each round uses a new scope, because a scoped record may itself have moved to another application.
	for round, settled := 1, false; !settled; round++ {
		settled = true
		for location, key := range ledger.RecordsFor(p.records.state, sources, p.Command.GetRenamed()) {
			if !p.mayInherit(location, key) {
				_, identity := splitScope(sources[location].GetIdentity())
				sources[location].Identity = scope(p.application, round) + identity
				settled = false
			}
		}
	}
}

// scopeFor returns the scope under which the ledger recognizes a location's record. A location
// without a record joins the locations with which it may exchange items.
func (p *plan) scopeFor(source *pb.Source, key string) string {
	if r := p.records.state.Records[key]; r != nil {
		if slices.Equal(r.GetResolved(), ledger.Resolved(source.GetIdentity())) {
			return "" // the hash has no scope
		}
		prefix, _ := splitScope(r.GetSource())
		return prefix
	}
	for _, key := range p.records.scoped {
		r := p.records.state.Records[key]
		_, removed := ledger.LocationOf(p.records.state, key)
		prefix, identity := splitScope(r.GetSource())
		if identity == source.GetIdentity() && r.GetFolder() == source.GetFolder() && (p.isOwn(r) || !removed && r.GetFolder() != "") {
			return prefix
		}
	}
	return ""
}

func (p *plan) refuse(location, key, format string, args ...any) {
	at := fmt.Sprintf("receive_locations.%s.%s: ", appname.Local(location), key)
	p.Refusals = append(p.Refusals, at+fmt.Sprintf(format, args...))
}

func (p *plan) note(format string, args ...any) {
	p.Notes = append(p.Notes, fmt.Sprintf(format, args...))
}

// fullName returns a location's name with its application, even if that is the default one.
func fullName(location string) string { return appname.Of(location) + "." + appname.Local(location) }
