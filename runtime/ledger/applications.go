package ledger

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// State.deployments interleaves the histories of all applications, in one sequence of versions. A
// deployment replaces one application, and carries the others over to its version unchanged.

// VersionOfApplications is the first version with applications other than the default one.
const VersionOfApplications = 6

// maxRemovedApplications is the number of removed applications whose history and records are retained.
const maxRemovedApplications = 100

// ApplicationOf returns the application of a deployment, its command or its event.
func ApplicationOf(d interface{ GetApplication() string }) string {
	return cmp.Or(d.GetApplication(), appname.Default)
}

// History returns the retained deployments of an application, oldest first.
func History(s *pb.State, application string) (all []*pb.Deployment) {
	for _, d := range s.GetDeployments() {
		if ApplicationOf(d) == application {
			all = append(all, d)
		}
	}
	return all
}

// Current returns an application's newest deployment, which may be its removal, or nil.
func Current(s *pb.State, application string) *pb.Deployment {
	return CurrentAt(s, application, newestVersion(s))
}

// CurrentAt returns the deployment that an application had at a version, or nil if none is retained.
func CurrentAt(s *pb.State, application string, version uint64) *pb.Deployment {
	for _, d := range slices.Backward(s.GetDeployments()) {
		if d.GetVersion() <= version && ApplicationOf(d) == application {
			return d
		}
	}
	return nil
}

// Applications returns the newest deployment of each application that has not been removed.
func Applications(s *pb.State) map[string]*pb.Deployment {
	all := newestDeployments(s)
	maps.DeleteFunc(all, func(_ string, d *pb.Deployment) bool { return d.GetRemoved() })
	return all
}

func newestDeployments(s *pb.State) map[string]*pb.Deployment {
	all := map[string]*pb.Deployment{}
	for _, d := range s.GetDeployments() {
		all[ApplicationOf(d)] = d
	}
	return all
}

// AffectedSince reports whether an event after the given index may concern an application. The
// deployments and groups of other applications do not.
func AffectedSince(s *pb.State, application string, index uint64) bool {
	for _, e := range slices.Backward(s.GetEvents()) {
		switch {
		case e.GetIndex() <= index:
			return false
		case e.GetKind() == "deployed" && ApplicationOf(e) != application:
		case strings.HasPrefix(e.GetKind(), "group-") && appname.Of(e.GetGroup()) != application:
		default:
			return true
		}
	}
	return LastEvent(s) != index // the list no longer reaches back to the index
}

// appendDeployment makes next the newest deployment, and carries the groups, locations and records
// of the other applications over to it.
func (m *Machine) appendDeployment(next *pb.Deployment) {
	application := ApplicationOf(next)
	if previous := m.current(); previous != nil {
		groups, locations := selectNames(previous, func(of string) bool { return of != application })
		maps.Copy(locations, next.Locations)
		next.Groups = append(groups, next.Groups...)
		next.Locations = locations
		m.s.Deployments[len(m.s.Deployments)-1] = withoutOthers(previous)
		for _, r := range m.s.Records {
			if isReadByOther(r, application, previous.GetVersion()) {
				r.Deployment = next.GetVersion()
			}
		}
	}
	m.s.Deployments = append(m.s.Deployments, next)
	if own := History(m.s, application); len(own) > retainedDeployments {
		m.s.Deployments = slices.DeleteFunc(m.s.Deployments, func(d *pb.Deployment) bool { return d == own[0] })
	}
	if next.GetRemoved() {
		m.pruneRemovedApplications()
	}
}

// isReadByOther reports whether a deployed location of another application uses a record.
func isReadByOther(r *pb.Record, application string, newest uint64) bool {
	return r.Deployment == newest && appname.Of(r.Location) != application
}

// selectNames returns a deployment's groups and locations that belong to the matching applications.
func selectNames(d *pb.Deployment, match func(application string) bool) (groups []string, locations map[string]string) {
	locations = map[string]string{}
	for location, group := range d.GetLocations() {
		if match(appname.Of(location)) {
			locations[location] = group
		}
	}
	for _, group := range d.GetGroups() {
		if match(appname.Of(group)) {
			groups = append(groups, group)
		}
	}
	return groups, locations
}

// withoutOthers drops the names of other applications, which only the newest deployment needs.
func withoutOthers(d *pb.Deployment) *pb.Deployment {
	groups, locations := selectNames(d, func(of string) bool { return of == ApplicationOf(d) })
	if len(groups) == len(d.Groups) && len(locations) == len(d.Locations) {
		return d
	}
	own := proto.CloneOf(d) // a snapshot in progress may be reading the original
	own.Groups = groups
	own.Locations = locations
	return own
}

func (m *Machine) pruneRemovedApplications() {
	newest := newestDeployments(m.s)
	var removed []string // oldest first
	for _, d := range m.s.Deployments {
		if d.GetRemoved() && newest[ApplicationOf(d)] == d {
			removed = append(removed, ApplicationOf(d))
		}
	}
	if len(removed) > maxRemovedApplications {
		m.s.Deployments = slices.DeleteFunc(m.s.Deployments, func(d *pb.Deployment) bool { return ApplicationOf(d) == removed[0] })
	}
}

// retention maps each application to the oldest version in its history.
type retention map[string]uint64

func retentionOf(s *pb.State) retention {
	oldest := retention{}
	for _, d := range slices.Backward(s.GetDeployments()) {
		oldest[ApplicationOf(d)] = d.GetVersion()
	}
	return oldest
}

// covers reports whether a rollback can restore an endpoint that was last deployed at a version.
func (r retention) covers(endpoint string, version uint64) bool {
	oldest, ok := r[appname.Of(endpoint)]
	return ok && version >= oldest
}
