package ledger

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// RecordsFor maps each location of a planned deployment to the key of the record that it
// inherits. Locations without a known record are omitted. was holds the former location names
// that the deployment declares.
//
// Items belong to their folder, so a location inherits the record of the folder that it reads,
// even if the location was renamed. If several locations read the same folder, they are matched
// by settings first, then by name. The locations belong to one application, and inherit from
// another only the records that it no longer uses. A source's identity is its server and account.
// The proposer chooses the identities so that records change applications only where that is allowed.
func RecordsFor(s *pb.State, sources map[string]*pb.Source, was map[string]string) map[string]string {
	f := &recordMatcher{s: s, sources: sources, identities: map[string]string{}, inherited: map[string]string{}, taken: map[string]bool{}}
	application := ""
	newest := newestVersion(s)
	for location, source := range sources {
		application = appname.Of(location)
		is := source.GetIdentity()
		f.identities[is] = is
		f.identities[string(Resolved(is))] = is
	}
	f.keys = recordsWhere(s, func(_ string, r *pb.Record) bool { return !isReadByOther(r, application, newest) })
	slices.SortFunc(f.keys, func(a, b string) int { // the newest first
		return cmp.Or(cmp.Compare(s.Records[b].Deployment, s.Records[a].Deployment), cmp.Compare(a, b))
	})
	now := recordIndex{}
	before := recordIndex{}
	anyFolder := recordIndex{}
	for _, key := range slices.Backward(f.keys) {
		r := s.Records[key]
		now.add(r.Location, r.Folder, key, r)
		for _, name := range r.Names {
			before.add(name, r.Folder, key, r)
		}
		if r.Deployment == newest {
			anyFolder.add(r.Location, "", key, r)
		}
	}
	// The first match wins, so the rules run from the strongest evidence to the weakest.
	f.matchBySettings()
	f.matchByServer(func(name string, r *pb.Record) bool { return r.Deployment == newest && r.Location == was[name] })
	f.matchByServer(func(name string, r *pb.Record) bool { return r.Deployment == newest && r.Location == name })
	f.matchByName(func(name string, e endpoint) string { return now.find(was[name], e.folder, e.source) })
	f.matchByName(func(name string, e endpoint) string { return now.find(name, e.folder, e.source) })
	f.matchByName(func(name string, e endpoint) string { return before.find(name, e.folder, e.source) }) // rollback to an earlier deployment
	f.matchUnique(func(e endpoint) endpoint { return e }, func(*pb.Record) bool { return true })
	f.matchUnique(folderOf, func(r *pb.Record) bool {
		return r.Folder != "" || sources[r.Location] == nil // the only location that was removed from that folder
	})
	f.matchByServer(func(_ string, r *pb.Record) bool { return r.Deployment == newest && sources[r.Location] == nil })
	f.matchByServer(func(name string, r *pb.Record) bool { return r.Location == name || sources[r.Location] == nil })
	// A location whose folder has changed keeps its record: the new path may name the same
	// folder, and undelivered items need a location that reads their source.
	f.matchByName(func(name string, e endpoint) string { return anyFolder.find(was[name], "", e.source) })
	f.matchByName(func(name string, e endpoint) string { return anyFolder.find(name, "", e.source) })
	return f.inherited
}

// endpoint identifies what a location reads: source, folder and a hash of the other
// settings.
type endpoint struct {
	source, folder string
	settings       uint64
}

func endpointOf(is *pb.Source) endpoint {
	return endpoint{is.GetIdentity(), is.GetFolder(), is.GetSettings()}
}

// folderOf returns the endpoint without its settings.
func folderOf(e endpoint) endpoint { return endpoint{source: e.source, folder: e.folder} }

// recordMatcher finds the record that each location of a planned deployment inherits. For each
// location, the first match wins.
type recordMatcher struct {
	s       *pb.State
	sources map[string]*pb.Source // by location of the planned deployment
	// identities maps these sources' identities, and the hashes of their resolved forms, to
	// the identities.
	identities map[string]string
	keys       []string // keys of the available records, newest first
	inherited  map[string]string
	taken      map[string]bool
}

// endpoint returns a record's endpoint, with the source's identity as the planned deployment
// writes it.
func (f *recordMatcher) endpoint(r *pb.Record) endpoint {
	return endpoint{cmp.Or(f.identities[r.Source], f.identities[string(r.Resolved)], r.Source), r.Folder, r.Settings}
}

// matchBySettings matches locations in folders where nothing but location names has changed:
// every location that reads the folder has exactly the settings of one earlier location. In
// all other folders names are the better evidence.
func (f *recordMatcher) matchBySettings() {
	before := map[endpoint][]string{}
	newest := newestVersion(f.s)
	for _, key := range f.keys {
		if r := f.s.Records[key]; r.Deployment == newest {
			before[f.endpoint(r)] = append(before[f.endpoint(r)], key)
		}
	}
	found := map[string]string{}
	claimed := map[string]bool{}
	changed := map[endpoint]bool{} // folders
	for _, location := range sortedKeys(f.sources) {
		is := endpointOf(f.sources[location])
		like := before[is]
		if own := slices.IndexFunc(like, func(key string) bool { return f.s.Records[key].Location == location }); own >= 0 {
			like = like[own : own+1]
		}
		if len(like) != 1 || claimed[like[0]] {
			changed[folderOf(is)] = true
			continue
		}
		found[location] = like[0]
		claimed[like[0]] = true
	}
	for location, key := range found {
		if !changed[folderOf(endpointOf(f.sources[location]))] {
			f.take(location, key)
		}
	}
}

// matchByName gives each unmatched location the record that keyOf finds by a name.
func (f *recordMatcher) matchByName(keyOf func(location string, e endpoint) string) {
	for _, location := range sortedKeys(f.sources) {
		if f.inherited[location] == "" {
			f.take(location, keyOf(location, endpointOf(f.sources[location])))
		}
	}
}

// matchUnique pairs an unmatched location with an unclaimed, eligible record if groupBy maps their
// endpoints, and no others, to the same value. Records of the latest deployment take precedence
// over former ones.
func (f *recordMatcher) matchUnique(groupBy func(endpoint) endpoint, eligible func(*pb.Record) bool) {
	unmatched := map[endpoint][]string{}
	free := map[endpoint][]string{}
	for _, location := range sortedKeys(f.sources) {
		if f.inherited[location] == "" {
			of := groupBy(endpointOf(f.sources[location]))
			unmatched[of] = append(unmatched[of], location)
		}
	}
	newest := newestVersion(f.s)
	for _, key := range f.keys {
		r := f.s.Records[key]
		if f.taken[key] || !eligible(r) {
			continue
		}
		of := groupBy(f.endpoint(r))
		hasDeployedRecord := len(free[of]) > 0 && f.s.Records[free[of][0]].Deployment == newest
		if hasDeployedRecord && r.Deployment != newest {
			continue
		}
		free[of] = append(free[of], key)
	}
	for of, locations := range unmatched {
		if len(locations) == 1 && len(free[of]) == 1 {
			f.take(locations[0], free[of][0])
		}
	}
}

func (f *recordMatcher) take(location, key string) {
	if key != "" && !f.taken[key] {
		f.inherited[location] = key
		f.taken[key] = true
	}
}

// rename moves inherited records to their locations' new names, along with any other records of
// a name that no longer exists. The group that acts for the old name also holds the new name
// until it has stopped acting.
func (m *Machine) rename(d *pb.Deploy, inherited map[string]string) {
	holders := maps.Clone(m.s.Holders)
	to := map[string]string{} // removed name -> new name
	for _, location := range sortedKeys(d.GetRenamed()) {
		to[d.GetRenamed()[location]] = location
	}
	for _, location := range sortedKeys(inherited) {
		key := inherited[location]
		was := m.s.Records[key].Location
		if was == location {
			continue
		}
		m.nameRecord(key, location)
		to[was] = location
		if holder := holders[was]; m.s.Groups[holder].GetOwner() != "" || holder == Shared {
			m.s.Holders[location] = holder
		}
		m.event(&pb.Event{Kind: "location-moved", Subject: aboutLocation(location), GapMs: -1, Text: fmt.Sprintf("location %s was renamed to %s, with %s", was, location, humanize.Plural(len(m.s.Locations[key].GetFates()), "known item"))})
	}
	if len(to) == 0 {
		return
	}
	has := recordIndex{}
	for key, r := range m.s.Records {
		has.add(r.Location, r.Folder, key, r)
	}
	for _, key := range sortedKeys(m.s.Records) {
		r := m.s.Records[key]
		next := to[r.Location]
		_, stillDeployed := m.current().GetLocations()[r.Location]
		if next == "" || stillDeployed {
			continue
		}
		if appname.Of(next) != appname.Of(r.Location) {
			continue // only an inherited record may change applications
		}
		if has.find(next, r.Folder, r.Source) != "" {
			continue // the new name already has a record for this source
		}
		has.add(next, r.Folder, key, r)
		m.nameRecord(key, next)
	}
}

func (m *Machine) nameRecord(key, location string) {
	r := m.s.Records[key]
	r.Names = slices.DeleteFunc(slices.Clone(r.Names), func(name string) bool { return name == r.Location || name == location })
	r.Names = appendBounded(r.Names, r.Location, retainedDeployments)
	r.Location = location
	m.renameSpans(key, location)
}
