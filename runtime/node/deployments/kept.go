package deployments

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
)

// A location from an earlier release keeps some of its defaults; see [config.KeptSetting]. The file that
// continues it must set them, so that the user decides whether they change.

// checkKeptSettings refuses a change that would drop a kept setting.
func (dp *Deployer) checkKeptSettings(ch *change) error {
	history := dp.retained()
	if ch.rollbackTo != 0 { // it promises the behavior of that time
		history = slices.DeleteFunc(history, func(d *pb.Deployment) bool { return d.GetVersion() > ch.rollbackTo })
	}
	if lines := unsetKeptSettings(dp.cfg.Adapters, ch.written, history); len(lines) > 0 {
		return api.InvalidOf(len(lines), append(lines, rollbackRemedy(ch.written.ApplicationName(), ch.rollbackTo)...)...)
	}
	return nil
}

// rollbackRemedy says how to edit the file that a rollback has found invalid. version is 0 for other changes.
func rollbackRemedy(application string, version uint64) []string {
	if version == 0 {
		return nil
	}
	return []string{fmt.Sprintf("to return to deployment %d, run `fairlead application show %s %[1]d --dir DIR`, edit its file, and deploy DIR", version, application)}
}

// unsetKeptSettings describes the kept settings that a parsed file leaves unset. history has the
// deployments of all applications, oldest first.
func unsetKeptSettings(binaries *adapters.Binaries, written *config.Deployment, history []*pb.Deployment) (lines []string) {
	search := newPredecessorSearch(binaries, written, history)
	kept := map[*config.Deployment]map[string][]config.KeptSetting{} // by location
	for _, name := range slices.Sorted(maps.Keys(written.ReceiveLocations)) {
		was, earlierName := search.find(name)
		if _, known := kept[was]; was != nil && !known {
			facts, end := binaries.With(was.Adapters).Facts()
			end() // only their schemas are needed
			kept[was] = map[string][]config.KeptSetting{}
			for _, k := range was.KeptSettings(facts.Adapters) {
				kept[was][k.Location] = append(kept[was][k.Location], k)
			}
		}
		for _, k := range kept[was][earlierName] {
			if !k.IsSetIn(written.ReceiveLocations[name]) {
				lines = append(lines, fmt.Sprintf("receive_locations.%s.%s: is not set, and its default has changed; set it to %v to keep this location's behavior. With %v, %s",
					name, k.Path(), k.Value, k.Default, k.Risk))
			}
		}
	}
	return lines
}

// predecessorSearch finds the locations that those of a file continue.
type predecessorSearch struct {
	binaries *adapters.Binaries
	written  *config.Deployment
	current  *pb.Deployment // of the file's application
	// ended has the locations that will not run after the file is deployed, by folder, latest first.
	ended   map[string][]storedLocation
	decoded map[uint64]*config.Deployment
	// bySource has the latest ended location of each source, for the folders that were searched.
	bySource map[string]map[sourceKey]storedLocation
}

type sourceKey struct{ adapter, identity string }

type storedLocation struct {
	in   *pb.Deployment
	name string
}

func newPredecessorSearch(binaries *adapters.Binaries, written *config.Deployment, history []*pb.Deployment) predecessorSearch {
	running := ledger.Applications(&pb.State{Deployments: history})
	s := predecessorSearch{
		binaries: binaries, written: written, current: running[written.ApplicationName()],
		ended: map[string][]storedLocation{}, decoded: map[uint64]*config.Deployment{}, bySource: map[string]map[sourceKey]storedLocation{},
	}
	seen := map[string]bool{}
	for _, stored := range slices.Backward(history) {
		for _, qualified := range slices.Sorted(maps.Keys(stored.GetSources())) {
			name := appname.Local(qualified)
			_, isInFile := written.ReceiveLocations[name]
			stays := stored == running[ledger.ApplicationOf(stored)] && (stored != s.current || isInFile)
			if !seen[qualified] && !stays {
				folder := path.Clean(stored.GetSources()[qualified].GetFolder())
				s.ended[folder] = append(s.ended[folder], storedLocation{stored, name})
			}
			seen[qualified] = true
		}
	}
	return s
}

// find returns the deployment and name of a location's predecessor. It prefers the running location of the
// same name, and then a removed location with the same source.
func (s predecessorSearch) find(name string) (*config.Deployment, string) {
	l := s.written.ReceiveLocations[name]
	if current := s.decode(s.current); current != nil {
		for _, earlier := range []string{name, l.Was} {
			if current.ReceiveLocations[earlier].Adapter == l.Adapter {
				return current, earlier
			}
		}
	}
	binary, _ := s.binaries.Lookup(l.Adapter) // without it, all sources of the adapter look alike
	earlier, found := s.endedIn(path.Clean(binary.Folder(l.Endpoint)))[sourceKeyOf(s.binaries, l)]
	if !found {
		return nil, ""
	}
	return s.decode(earlier.in), earlier.name
}

func (s predecessorSearch) endedIn(folder string) map[sourceKey]storedLocation {
	if s.bySource[folder] == nil {
		s.bySource[folder] = map[sourceKey]storedLocation{}
		for _, earlier := range slices.Backward(s.ended[folder]) {
			if d := s.decode(earlier.in); d != nil {
				s.bySource[folder][sourceKeyOf(s.binaries, d.ReceiveLocations[earlier.name])] = earlier
			}
		}
	}
	return s.bySource[folder]
}

func sourceKeyOf(binaries *adapters.Binaries, l config.ReceiveLocation) sourceKey {
	return sourceKey{l.Adapter, binaries.Identity(l.Adapter, l.Endpoint)}
}

// decode returns nil if the deployment is missing or cannot be decoded.
func (s predecessorSearch) decode(stored *pb.Deployment) *config.Deployment {
	d, known := s.decoded[stored.GetVersion()]
	if !known {
		d, _ = config.DecodeStored(stored)
		s.decoded[stored.GetVersion()] = d
	}
	return d
}
