package inheritance

import (
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/checkpoint"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Records is a copy of the ledger's records, so that Decide runs without the ledger's lock.
type Records struct {
	state *pb.State
	// unused has the keys of the records that no deployed location uses, and scoped those with a scope.
	unused, scoped []string
	// hasItems is set for the unused records that know of items.
	hasItems map[string]bool
	// used is set for the records whose location has picked up items.
	used    map[string]bool
	decoded map[uint64]*config.Deployment // by version
}

// RecordsOf copies the records of a state.
func RecordsOf(s *pb.State) *Records {
	all := &Records{
		state:    &pb.State{Version: s.GetVersion(), Deployments: slices.Clone(s.GetDeployments()), Records: map[string]*pb.Record{}},
		hasItems: map[string]bool{},
		used:     map[string]bool{},
		decoded:  map[uint64]*config.Deployment{},
	}
	for _, key := range slices.Sorted(maps.Keys(s.GetRecords())) {
		r := s.GetRecords()[key]
		all.state.Records[key] = withSource(r, r.GetSource())
		remembers := len(s.GetLocations()[key].GetFates()) > 0 || hasPosition(r)
		all.used[key] = remembers || r.GetTakenMs() != 0
		if _, unused := ledger.LocationOf(s, key); unused {
			all.unused = append(all.unused, key)
			all.hasItems[key] = hasItems(s, key)
		}
		if prefix, _ := splitScope(r.GetSource()); prefix != "" {
			all.scoped = append(all.scoped, key)
		}
	}
	return all
}

// withSource copies the fields by which the ledger matches a record, with another source identity.
func withSource(r *pb.Record, identity string) *pb.Record {
	return &pb.Record{
		Location: r.GetLocation(), Names: r.GetNames(), Deployment: r.GetDeployment(),
		Source: identity, Resolved: r.GetResolved(), Folder: r.GetFolder(), Settings: r.GetSettings(),
	}
}

func hasPosition(r *pb.Record) bool {
	return r.GetCheckpoint() != nil && !checkpoint.IsCache(r.GetCheckpoint().GetData())
}

// hasItems reports whether a location could repeat or miss items without an unused record.
func hasItems(s *pb.State, key string) bool {
	r := s.GetRecords()[key]
	_, deployed := ledger.Current(s, appname.Of(r.GetLocation())).GetSources()[r.GetLocation()]
	stopping := !deployed && s.GetHolders()[r.GetLocation()] != ""
	if stopping || hasPosition(r) {
		return true
	}
	for _, f := range s.GetLocations()[key].GetFates() {
		if f.GetState() != pb.Fate_SETTLED {
			return true
		}
	}
	return false
}

// unscoped returns a state with the selected records, without their scopes.
func (all *Records) unscoped(selected func(key string, r *pb.Record) bool) *pb.State {
	s := &pb.State{Version: all.state.Version, Deployments: all.state.Deployments, Records: map[string]*pb.Record{}}
	for key, r := range all.state.Records {
		if selected(key, r) {
			_, identity := splitScope(r.GetSource())
			s.Records[key] = withSource(r, identity)
		}
	}
	return s
}

// hasSource reports whether a record belongs to an unscoped source and its folder.
func (all *Records) hasSource(r *pb.Record, source *pb.Source) bool {
	if r.GetFolder() != source.GetFolder() {
		return false
	}
	_, identity := splitScope(r.GetSource())
	if identity == source.GetIdentity() || slices.Equal(r.GetResolved(), ledger.Resolved(source.GetIdentity())) {
		return true
	}
	if !strings.Contains(identity+source.GetIdentity(), ",") {
		return false
	}
	// The ledger knows which lists of servers name the same source.
	alone := &pb.State{Version: all.state.Version, Deployments: all.state.Deployments, Records: map[string]*pb.Record{"record": withSource(r, identity)}}
	return len(ledger.RecordsFor(alone, map[string]*pb.Source{r.GetLocation(): source}, nil)) > 0
}

// endpointOf returns the last endpoint of a record's location, or nil if the history lacks it.
func (all *Records) endpointOf(r *pb.Record) map[string]any {
	return all.locationOf(r).Endpoint
}

// locationOf returns a record's location as it was last deployed. It is empty if the history lacks it.
func (all *Records) locationOf(r *pb.Record) config.ReceiveLocation {
	stored := ledger.CurrentAt(all.state, appname.Of(r.GetLocation()), r.GetDeployment())
	if source := stored.GetSources()[r.GetLocation()]; source == nil || source.GetSettings() != r.GetSettings() {
		return config.ReceiveLocation{}
	}
	d := all.decoded[stored.GetVersion()]
	if d == nil {
		var err error
		if d, err = config.DecodeDeployment(stored.GetParsed()); err != nil {
			return config.ReceiveLocation{}
		}
		all.decoded[stored.GetVersion()] = d
	}
	return d.ReceiveLocations[appname.Local(r.GetLocation())]
}
