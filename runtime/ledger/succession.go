package ledger

import (
	"path"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// A location inherits at most one record (see RecordsFor), but a deployment that splits or
// merges locations moves individual items between them. The ledger cannot tell which items move,
// so it only lists the records that may contain them. The new owner looks up each unknown item
// in those records and carries its deliveries over. That requires stable item keys; if the keys
// change, the location is put on hold instead.

// Succession describes how a deployment affects a location that it adds or changes.
type Succession struct {
	// Predecessors are the keys of the records that may contain some of the location's items.
	Predecessors []string
	// Held means that the location is put on hold: delivered items are still at the source, and would
	// look new under its new keys. ItemKeys are the settings that their old keys were derived from.
	Held     bool
	ItemKeys string
}

// maxUnrelatedFolders is how many locations with unrelated folders may change in one deployment
// and still count as predecessors. Beyond that, only locations with the same, a parent or a
// child folder count.
const maxUnrelatedFolders = 16

// versionOfIdlePredecessors is the first version in which a record without fates can be a predecessor.
const versionOfIdlePredecessors = 6

// Successions returns the successions of a planned deployment, by location. inherited is the result
// of RecordsFor.
func Successions(s *pb.State, d *pb.Deploy, inherited map[string]string) map[string]Succession {
	if s.GetVersion() < VersionOfDestinations {
		return nil
	}
	p := successionPlan{s: s, d: d, newest: newestVersion(s), unchanged: map[string]bool{}}
	for location, key := range inherited {
		r := s.Records[key]
		p.unchanged[key] = r.Deployment == p.newest && r.Settings == d.GetSources()[location].GetSettings()
	}
	bySource := map[string][]string{}
	for _, key := range recordsWhere(s, p.mayHaveLostItems) {
		source := s.Records[key].Source
		bySource[source] = append(bySource[source], key)
	}
	all := map[string]Succession{}
	for location, source := range d.GetSources() {
		if own := inherited[location]; !p.unchanged[own] {
			all[location] = p.succession(own, source, bySource[source.GetIdentity()])
		}
	}
	return all
}

type successionPlan struct {
	s         *pb.State
	d         *pb.Deploy
	newest    uint64
	unchanged map[string]bool // by record
}

// changesNow reports whether the planned deployment changes or removes a record's location.
func (p successionPlan) changesNow(key string) bool {
	return p.s.Records[key].Deployment == p.newest && !p.stays(key)
}

// stays reports whether a record's location is deployed, and keeps its settings.
func (p successionPlan) stays(key string) bool {
	return p.unchanged[key] || isReadByOther(p.s.Records[key], ApplicationOf(p.d), p.newest)
}

// mayHaveLostItems reports whether another location may now read items of a record. That is not the
// case if its settings have never changed.
func (p successionPlan) mayHaveLostItems(key string, r *pb.Record) bool {
	if !p.mayHaveItems(key) {
		return false
	}
	changedEarlier := r.SettingsDeployment != 0
	return !p.stays(key) || changedEarlier
}

// mayHaveItems reports whether a record has fates, or can still get some under its former settings:
// a location commits its unfinished deliveries when it stops, which is after the deployment.
func (p successionPlan) mayHaveItems(key string) bool {
	if len(p.s.Locations[key].GetFates()) > 0 {
		return true
	}
	return p.s.GetVersion() >= versionOfIdlePredecessors && p.changesNow(key)
}

// succession returns the succession of a location. own is its record, or "" for a new one.
func (p successionPlan) succession(own string, source *pb.Source, candidates []string) (is Succession) {
	var unrelated []string
	for _, key := range candidates {
		switch folder := p.s.Records[key].Folder; {
		case key == own:
		case folder == source.GetFolder() || nested(folder, source.GetFolder()):
			is.Predecessors = append(is.Predecessors, key)
		case p.changesNow(key) && len(p.s.Locations[key].GetFates()) > 0:
			unrelated = append(unrelated, key)
		}
	}
	if len(unrelated) <= maxUnrelatedFolders {
		is.Predecessors = append(is.Predecessors, unrelated...)
	}
	h := p.s.Held[own]
	if h.GetStart() { // it has delivered nothing under any key
		return is
	}
	heldForKeys := h != nil && h.BackupMs == 0
	if heldForKeys && !h.Delivered {
		// The location has picked up nothing since its keys changed, so changing them back ends the hold.
		is.Held = h.ItemKeys != source.GetItemKeys()
		is.ItemKeys = h.ItemKeys
		return is
	}
	for _, key := range append([]string{own}, is.Predecessors...) {
		r := p.s.Records[key]
		if r == nil || r.Folder != source.GetFolder() {
			continue
		}
		if key != own && !p.changesNow(key) {
			continue
		}
		keys := r.ItemKeys
		if r.Deployment == p.newest {
			keys = p.d.GetPreviousItemKeys()[r.Location]
		}
		if keys != source.GetItemKeys() && hasItemsLeftAtSource(p.s.Locations[key]) {
			is.Held = true
			is.ItemKeys = keys
			break
		}
	}
	return is
}

// nested reports whether two folders are paths of which one contains the other.
func nested(a, b string) bool {
	a = strings.TrimSuffix(path.Clean("/"+a), "/") + "/"
	b = strings.TrimSuffix(path.Clean("/"+b), "/") + "/"
	return strings.HasPrefix(a, b) || strings.HasPrefix(b, a)
}

// hasItemsLeftAtSource reports whether a record has items that stay at their source after delivery.
// Only those have a likeness, the hash of their name and size.
func hasItemsLeftAtSource(l *pb.Location) bool {
	for _, f := range l.GetFates() {
		if f.GetLikeness() != 0 {
			return true
		}
	}
	return false
}

// updateItemKeys stores the settings from which an application's locations derive their item keys.
// Records from before VersionOfDestinations lack them.
func (m *Machine) updateItemKeys(application string, byLocation map[string]string) {
	if m.s.Version < VersionOfDestinations {
		return
	}
	for _, r := range m.s.Records {
		if r.Deployment == m.version() && appname.Of(r.Location) == application {
			r.ItemKeys = byLocation[r.Location]
		}
	}
}

// applySuccessions records the successions of the latest deployment. Its locations must already
// have their records.
func (m *Machine) applySuccessions(d *pb.Deploy, successions map[string]Succession) {
	if m.s.Version < VersionOfDestinations {
		return
	}
	for key, r := range m.s.Records {
		is, changed := successions[r.Location]
		if changed && r.Deployment == d.GetVersion() {
			r.ItemKeys = d.GetSources()[r.Location].GetItemKeys()
			r.Predecessors = is.Predecessors
			r.SucceededAtMs = m.at
			m.holdForKeys(key, is)
		}
		r.Predecessors = slices.DeleteFunc(r.Predecessors, func(other string) bool { return m.s.Records[other] == nil }) // pruned
	}
}

// holdForKeys starts or ends the hold that a change of item keys causes.
func (m *Machine) holdForKeys(record string, is Succession) {
	switch h := m.s.Held[record]; {
	case h.GetBackupMs() != 0: // only an operator ends the hold after a restore
	case h.GetStart():
	case h.GetDelivered() && !is.Held: // the owner is still marking the items as delivered
	case !is.Held:
		delete(m.s.Held, record)
	default:
		m.setHold(record, &pb.Hold{ItemKeys: is.ItemKeys})
	}
}

// Predecessor is a record that may contain items that another location has taken over.
type Predecessor struct {
	Record, Location string
	// SameFolder means that equal keys stand for the same item. An adapter's keys may be relative
	// to the folder.
	SameFolder bool
}

// PredecessorsOf returns a record's predecessors, and the wall time, in ms, until which they may
// have picked up its items. A record of another application counts only for the same folder, where
// an equal key is certain to be the same item.
func PredecessorsOf(s *pb.State, key string) (all []Predecessor, untilMs int64) {
	r := s.GetRecords()[key]
	for _, other := range r.GetPredecessors() {
		was := s.Records[other]
		if was == nil {
			continue
		}
		sameFolder := was.Folder == r.Folder
		sameKnownFolder := sameFolder && r.Folder != ""
		if appname.Of(was.Location) == appname.Of(r.Location) || sameKnownFolder {
			all = append(all, Predecessor{Record: other, Location: was.Location, SameFolder: sameFolder})
		}
	}
	return all, r.GetSucceededAtMs() + handoverMs
}
