package ledger

import (
	"cmp"
	"slices"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Entry is what an applied command leaves for the journal. None of it is part of the state. A rejected
// command has only its position and its time.
type Entry struct {
	Cluster string
	// After is the index of the previous command that the state reflects. The first entry of a cluster has 0.
	After, Index uint64
	AtMs         int64
	// Records is the command's journal field.
	Records [][]byte
	Events  []*pb.Event
	// Decided has the items that were discarded, replaced or redirected without a delivery.
	Decided []DecidedItem
	// Partial means that a node may be delivering without writing records.
	Partial bool
}

// DecidedItem is a change of an item's fate.
type DecidedItem struct {
	Location, Key string
	Was, Now      *pb.Fate
	// By is the command's caller, unless the cluster [HasBasicJournal].
	By           string
	BasicJournal bool
}

// releasesWithoutJournal lists what those nodes report as their version. An embedded node has a version
// number of its own, and is recognized by its batches.
var releasesWithoutJournal = []string{"0.1.0-dev", "0.2.0-dev", "0.3.0-dev", "0.4.0-dev", "0.5.0-dev", "0.6.0-dev", "0.7.0-dev"}

// applyEntry is Apply, and also describes the entry.
func (m *Machine) applyEntry(index uint64, c *pb.Command) (Entry, error) {
	var after uint64
	if m.s.ClusterId != "" {
		after = m.s.Index
	}
	partial := m.hasMemberWithoutJournal()
	offline := m.offlineEvents()
	err := m.Apply(index, c)
	e := m.entry
	if err != nil {
		e = Entry{}
	}
	e.Events = append(offline, e.Events...)
	e.Cluster = m.s.ClusterId
	e.After, e.Index = after, index
	e.AtMs = m.at
	e.Partial = e.Partial || partial
	return e, err
}

// offlineEvents returns the event of a restore or a recovery that no entry has followed yet. It has none of its own.
func (m *Machine) offlineEvents() []*pb.Event {
	if len(m.s.Events) == 0 {
		return nil
	}
	last := m.s.Events[len(m.s.Events)-1]
	if last.Index == m.s.Index && (last.Kind == "cluster-restored" || last.Kind == "cluster-recovered") {
		return []*pb.Event{last}
	}
	return nil
}

func (m *Machine) hasMemberWithoutJournal() bool {
	for _, s := range m.s.Sessions {
		if !s.Expired && s.Role != "witness" && slices.Contains(releasesWithoutJournal, s.Version) {
			return true
		}
	}
	return false
}

// beginEntry starts the description of a command.
func (m *Machine) beginEntry(c *pb.Command) {
	batch := c.GetFates()
	m.entry = Entry{Records: c.GetJournal(), Partial: len(batch.GetChanges()) > 0 && !batch.GetJournaled()}
}

func (m *Machine) noteDecided(record, key string, was, now *pb.Fate) {
	item := DecidedItem{Location: m.locationOf(record), Key: key, Was: was, Now: now, BasicJournal: HasBasicJournal(m.s)}
	if !item.BasicJournal {
		item.By = m.by
	}
	m.entry.Decided = append(m.entry.Decided, item)
}

// HasBasicJournal reports whether a node runs release 0.8.0 or earlier, whose journal has no actors in rows,
// redirects of parts or results, values of settings or clock skews. Other nodes then omit those too, so that
// all serve the same records, also after they replay an old log.
func HasBasicJournal(state *pb.State) bool {
	for _, s := range state.GetSessions() {
		if !s.Expired && (s.Version == "0.8.0-dev" || slices.Contains(releasesWithoutJournal, s.Version)) {
			return true
		}
	}
	return false
}

// CompareClusters orders the IDs of clusters so that a recovered or restored one follows its predecessor.
func CompareClusters(a, b string) int {
	if a == b {
		return 0
	}
	baseA, generationA := lineage(a)
	baseB, generationB := lineage(b)
	return cmp.Or(cmp.Compare(baseA, baseB), cmp.Compare(generationA, generationB), cmp.Compare(a, b))
}
