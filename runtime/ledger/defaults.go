package ledger

import (
	"google.golang.org/protobuf/proto"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Release 0.5.0 changed some defaults, and a file does not say which release it was written for. The
// ledger's version does say which release last ran it, so an upgrade records that before it is lost.
const (
	// versionOfOldestDefaults is that of release 0.4.0. Earlier releases agree with 0.5.0 on those
	// settings, or lack their features.
	versionOfOldestDefaults = 6
	// versionOfInheritedDefaults is the first version that stores Deployment.inherited_defaults.
	versionOfInheritedDefaults = 8
)

// InheritedDefaults returns the version of the defaults that a deployment has if its file names none,
// or "" for the usual ones. d is nil for a new application.
func InheritedDefaults(s *pb.State, d *pb.Deployment) string {
	if s.GetVersion() == versionOfOldestDefaults {
		return "0.4"
	}
	return d.GetInheritedDefaults()
}

// recordInheritedDefaults must run before the state's version is raised.
func (m *Machine) recordInheritedDefaults() {
	for i, d := range m.s.Deployments {
		if inherited := InheritedDefaults(m.s, d); inherited != d.GetInheritedDefaults() && !d.GetRemoved() {
			m.s.Deployments[i] = proto.CloneOf(d) // a snapshot in progress may be reading the original
			m.s.Deployments[i].InheritedDefaults = inherited
		}
	}
}

// defaultsToInherit returns the inherited defaults of a new deployment. Removing an application ends
// them, unless the removal is rolled back.
func (m *Machine) defaultsToInherit(d *pb.Deploy) string {
	switch {
	case d.GetRemoved():
		return ""
	case d.GetRollbackTo() != 0:
		return CurrentAt(m.s, ApplicationOf(d), d.GetRollbackTo()).GetInheritedDefaults()
	}
	return Current(m.s, ApplicationOf(d)).GetInheritedDefaults()
}
