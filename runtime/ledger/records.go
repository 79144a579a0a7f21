package ledger

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A source's identity names its server and account, such as ftp://orders@ftp.example:21. It may
// contain references like ${...}, which only the location's owner resolves. The ledger stores just
// a hash of the resolved identity.

// RecordOf returns the key in State.locations that holds the fates for a receive location's
// current source. It returns the location's name if the location is not deployed.
func RecordOf(s *pb.State, location string) string {
	newest := newestVersion(s)
	isCurrent := func(r *pb.Record) bool { return r.Location == location && r.Deployment == newest }
	if r := s.GetRecords()[location]; r != nil && isCurrent(r) {
		return location // the common case
	}
	for key, r := range s.GetRecords() {
		if isCurrent(r) {
			return key
		}
	}
	return location
}

// LocationOf returns the receive location that a record belongs to. former is true if the latest
// deployment has removed the location or pointed it at another source.
func LocationOf(s *pb.State, key string) (location string, former bool) {
	r := s.GetRecords()[key]
	if r == nil {
		return key, false
	}
	return r.Location, r.Deployment != newestVersion(s)
}

func newestVersion(s *pb.State) uint64 {
	ds := s.GetDeployments()
	if len(ds) == 0 {
		return 0
	}
	return ds[len(ds)-1].GetVersion()
}

func (m *Machine) locationOf(key string) string {
	location, _ := LocationOf(m.s, key)
	return location
}

func (m *Machine) former(key string) bool {
	_, former := LocationOf(m.s, key)
	return former
}

// recordIndex finds a record's key by location, folder and source. The source is an
// identity, or the hash of an identity whose references are resolved.
type recordIndex map[[3]string]string

// add indexes a record under a name of its location.
func (x recordIndex) add(name, folder, key string, r *pb.Record) {
	if len(r.Resolved) > 0 {
		x[[3]string{name, folder, string(r.Resolved)}] = key
	}
	x[[3]string{name, folder, r.Source}] = key
}

// find returns the record's key, or "".
func (x recordIndex) find(location, folder, source string) string {
	if key := x[[3]string{location, folder, source}]; key != "" {
		return key
	}
	return x[[3]string{location, folder, string(Resolved(source))}]
}

// Resolved returns the hash that a record stores of an identity whose references are
// resolved.
func Resolved(identity string) []byte {
	sum := sha256.Sum256([]byte(identity))
	return sum[:]
}

// newRecord adds an empty record for a location and a source, and returns its key.
func (m *Machine) newRecord(location, source string) string {
	key := location
	for n := 2; m.s.Records[key] != nil || m.s.Locations[key] != nil; n++ {
		key = fmt.Sprintf("%s#%d", location, n) // location names cannot contain #
	}
	if m.s.Records == nil {
		m.s.Records = map[string]*pb.Record{}
	}
	m.s.Records[key] = &pb.Record{Location: location, Source: source}
	return key
}

// markDeployed records that a deployment uses the record's location and source.
func (m *Machine) markDeployed(key string, source *pb.Source, version uint64, atMs int64) {
	r := m.s.Records[key]
	if r.Deployment != 0 && r.Settings != source.GetSettings() {
		r.SettingsDeployment = version
		r.SettingsAtMs = atMs
		r.TakenMs = 0 // nothing has been picked up with the new settings yet
	}
	r.Settings = source.GetSettings()
	r.Folder = source.GetFolder()
	r.Deployment = version
}

// assignRecords gives each location of a new deployment its inherited record, or an empty one.
// Records of former sources are retained, because commits to them may still be in flight.
func (m *Machine) assignRecords(d *pb.Deploy, inherited map[string]string) {
	if m.s.Version < VersionOfRecords {
		return
	}
	held := m.heldSince() // as of the previous deployment
	m.rename(d, inherited)
	for _, location := range sortedKeys(d.GetLocations()) {
		source := d.GetSources()[location]
		key := inherited[location]
		if key == "" {
			key = m.newRecord(location, source.GetIdentity())
			m.hold(key, held)
		}
		if r := m.s.Records[key]; r.Source != source.GetIdentity() { // the same source, now without references or with other servers
			r.Source = source.GetIdentity()
			r.Resolved = nil
		}
		m.markDeployed(key, source, d.GetVersion(), m.at)
		m.openSpan(key)
	}
	m.pruneRecords()
	m.trimSpans()
}

// pruneRecords drops the delivered and discarded items of sources that no retained deployment
// reads, since a rollback cannot bring those sources back. Intended and suspended items remain
// until an operator deals with them.
func (m *Machine) pruneRecords() {
	retained := retentionOf(m.s)
	for _, key := range recordsWhere(m.s, func(_ string, r *pb.Record) bool { return !retained.covers(r.Location, r.Deployment) }) {
		r := m.s.Records[key]
		fates := m.s.Locations[key].GetFates()
		ended := 0
		for _, item := range sortedKeys(fates) {
			if !isUnfinished(fates[item]) {
				m.setFate(key, item, nil)
				ended++
			}
		}
		if ended > 0 {
			m.event(&pb.Event{Kind: "fates-ended", Subject: aboutLocation(r.Location), GapMs: -1, Text: fmt.Sprintf(
				"location %s: %s of %s forgotten: none of the last %d deployments reads that source", r.Location, humanize.Plural(ended, "item"), r.Source, retainedDeployments)})
		}
		if len(m.s.Locations[key].GetFates()) == 0 {
			delete(m.s.Records, key)
			delete(m.s.Held, key)
			m.reassignSpans(key, "")
		}
	}
}

// recordsWhere returns the sorted keys of the matching records.
func recordsWhere(s *pb.State, match func(key string, r *pb.Record) bool) (keys []string) {
	for key, r := range s.GetRecords() {
		if match(key, r) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// confirmSource records the hash of a source's identity once the owner has resolved its references.
func (m *Machine) confirmSource(c *pb.ConfirmSource) error {
	g := m.s.Groups[c.GetGroup()]
	owns := isCurrentTenure(g, c.GetIncarnation(), c.GetEpoch())
	shares := c.GetGroup() == "" && m.s.Version >= VersionOfSharing
	runsLocation := owns || shares
	if !runsLocation || m.live(c.GetIncarnation()) == nil {
		return fmt.Errorf("confirm source of %q at epoch %d: %w", c.GetRecord(), c.GetEpoch(), ErrFenced)
	}
	r := m.s.Records[c.GetRecord()]
	switch {
	case r == nil:
		return fmt.Errorf("confirm source of %q: %w", c.GetRecord(), ErrUnknown)
	case len(r.Resolved) > 0 && !slices.Equal(r.Resolved, c.GetResolved()):
		return fmt.Errorf("location %q: its source now resolves to a different server or account: %w", r.Location, ErrIllegal)
	}
	r.Resolved = c.GetResolved()
	m.inheritResolved(c.GetRecord())
	return nil
}

// RecordResolvingTo returns the key of the record that replaces an empty one when its source is
// confirmed with the given hash, or "". That is a record for the same source under another identity,
// such as a literal address instead of a reference. It prefers one of the location's own records,
// and otherwise uses that of a removed location if there is exactly one.
func RecordResolvingTo(s *pb.State, key string, resolved []byte) string {
	r := s.Records[key]
	if len(s.Locations[key].GetFates()) > 0 {
		return ""
	}
	var locations map[string]string
	if n := len(s.Deployments); n > 0 {
		locations = s.Deployments[n-1].GetLocations()
	}
	var gone []string
	for _, other := range sortedKeys(s.Records) {
		was := s.Records[other]
		if other == key || was.Folder != r.Folder {
			continue
		}
		sameSource := slices.Equal(was.Resolved, resolved) || slices.Equal(Resolved(was.Source), resolved)
		if !sameSource {
			continue
		}
		if was.Location == r.Location {
			return other
		}
		_, deployed := locations[was.Location]
		leftFolder := r.Folder != "" && was.Deployment != newestVersion(s)
		if !deployed || leftFolder {
			gone = append(gone, other)
		}
	}
	if len(gone) != 1 {
		return ""
	}
	return gone[0]
}

// inheritResolved gives a location whose source has just been resolved its earlier record, if any.
func (m *Machine) inheritResolved(key string) {
	r := m.s.Records[key]
	earlier := RecordResolvingTo(m.s, key, r.Resolved)
	if earlier == "" {
		return
	}
	was := m.s.Records[earlier]
	m.event(&pb.Event{Kind: "location-moved", Subject: aboutLocation(r.Location), GapMs: -1, Text: fmt.Sprintf(
		"location %s took over the source of location %s, with %s", r.Location, was.Location, humanize.Plural(len(m.s.Locations[earlier].GetFates()), "known item"))})
	if was.Location != r.Location {
		if at := m.s.StoppedLocations[was.Location]; at != 0 && m.s.Version >= versionOfRenames {
			m.s.StoppedLocations[r.Location] = at
		}
		m.nameRecord(earlier, r.Location)
	}
	was.Source = r.Source
	was.Resolved = r.Resolved
	m.markDeployed(earlier, &pb.Source{Settings: r.Settings, Folder: r.Folder}, r.Deployment, m.at)
	delete(m.s.Records, key)
	m.reassignSpans(key, earlier)
	if m.s.Held[key].GetStart() { // the source is not new after all
		delete(m.s.Held, key)
	}
}

// handoverMs is how long, in ms, a group's owner may keep running the previous deployment. Items
// that it intends during that time may come from either source.
const handoverMs = 60_000

// migrateToRecords assigns each fate from before VersionOfRecords to the source that its
// location had when the item was intended, as far as the retained deployments show.
func (m *Machine) migrateToRecords(retained []*pb.DeploymentSources) error {
	sources := map[uint64]map[string]*pb.Source{}
	for _, d := range retained {
		sources[d.GetVersion()] = d.GetSources()
	}
	for _, d := range m.s.Deployments {
		if _, ok := sources[d.GetVersion()]; !ok {
			return fmt.Errorf("the sources of deployment %d are missing: %w", d.GetVersion(), ErrStale)
		}
	}
	for i, d := range m.s.Deployments {
		m.s.Deployments[i] = proto.CloneOf(d) // a snapshot in progress may be reading the original
		m.s.Deployments[i].Sources = sources[d.GetVersion()]
	}
	old := m.s.Locations
	m.s.Locations = map[string]*pb.Location{}
	m.frozen = nil // a snapshot in progress reads the old locations, which no longer change
	index := recordIndex{}
	recordFor := func(location, source string) string {
		key := index.find(location, "", source)
		if key == "" {
			key = m.newRecord(location, source)
			index.add(location, "", key, m.s.Records[key])
		}
		return key
	}
	for _, d := range slices.Backward(m.s.Deployments) { // the newest deployment's records get the plain location names as keys
		for _, location := range sortedKeys(d.GetSources()) {
			recordFor(location, d.GetSources()[location].GetIdentity())
		}
	}
	for _, d := range m.s.Deployments {
		for location, source := range d.GetSources() {
			m.markDeployed(recordFor(location, source.GetIdentity()), source, d.GetVersion(), d.GetAtMs())
		}
	}
	for _, location := range sortedKeys(old) {
		for _, item := range sortedKeys(old[location].GetFates()) {
			f := clone(old[location].GetFates()[item])
			source, clear := m.sourceAt(location, f.IntendedAtMs)
			f.Unclear = !clear
			m.setFate(recordFor(location, source), item, f) // a new record if no retained deployment has the location
		}
	}
	return nil
}

// sourceAt returns the source that a location had when an item was intended. clear is true if
// the deployments around that time agree; for a time before the oldest retained deployment, all
// of them must agree. Otherwise sourceAt returns the latest source, whose owner suspends the
// item so that an operator can decide.
func (m *Machine) sourceAt(location string, atMs int64) (source string, clear bool) {
	var then, newest string
	clear = true
	first := m.s.Deployments[0]
	early := atMs < first.GetAtMs() && first.GetVersion() != 1
	for _, d := range m.s.Deployments {
		s := d.GetSources()[location].GetIdentity()
		if s == "" {
			continue
		}
		certainlyApplied := !early && d.GetAtMs() <= atMs-handoverMs
		mustAgree := early || d.GetAtMs() <= atMs
		switch {
		case then == "" || certainlyApplied:
			then = s
		case s != then && mustAgree:
			clear = false
		}
		newest = s
	}
	if !clear {
		return newest, false
	}
	return then, true
}

// LookingSince returns the wall time, in ms, since which a record's location has been listed
// with its current settings, or 0 if no retained deployment has different settings. An older
// item that is missing from a listing may merely be filtered out by the new settings.
func LookingSince(s *pb.State, key string) (ms int64) {
	r := s.GetRecords()[key]
	if r.GetSettingsDeployment() == 0 || !isRetainedAt(s, r, r.SettingsDeployment-1) {
		return 0
	}
	return r.SettingsAtMs + handoverMs
}

// isRetainedAt reports whether a deployment that was current at the given version is still
// retained, for the record's application or for one that the record belonged to earlier.
func isRetainedAt(s *pb.State, r *pb.Record, version uint64) bool {
	reaches := func(name string) bool { return CurrentAt(s, appname.Of(name), version) != nil }
	return reaches(r.Location) || slices.ContainsFunc(r.Names, reaches)
}
