package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// MachineVersion is the highest state machine version that this program supports. A release that
// adds a kind of command, or changes the meaning of one, increments it. Such a command may only
// be proposed once State.version has reached that version.
//
//	1  the first
//	2  OrderItems, SetEndpoint; intents without ports, Redirect
//	3  Grant.lease_ms, Grant.count; records: fates belong to a location and its source;
//	   ConfirmSource; Piece; Arrived, Attend; SetSecret, SetKey, ShareKey; SetToken;
//	   Note
//	4  SetCluster; Grant.ended, Expire.waited_ms; a repeated Register changes the adapters
//	5  Progress, Notice, Intend.unsent; a repeated Intend adds the content's hash;
//	   destinations: State.ports, Delivered.destination, Suspend.keep_deliveries,
//	   Redirect.renamed; Record.predecessors, Record.item_keys; RecordDrill; SetSettings;
//	   SetAddresses; shared locations: State.locks, Locking
//	6  Intend.seeds; FateDetails.gap; SetDependencies
//	   Parts.path; FateDetails.before_redirect; Deploy.layout: stops and pins follow renames
//	7  FateChange.more; the fates' digest uses XXH64; PushAdapter, Session.adapter_store; NoteExited
//	   notices follow renames; admitted nodes have a record; counters: Draw, EditCounter; Mute
//	   ReplaceItem; NameSpan; SetSecret.application; alerts have applications and revisions
//	8  Deployment.inherited_defaults; deployment files can have a defaults line
//	   results of calls; reason codes
const MachineVersion = 8

// MinVersion is the lowest version with which a node runs hosts and accepts commands. It raises an older
// ledger first. The state machine keeps the lower versions to replay old logs.
const MinVersion = 8

// MinRelease is the oldest release that may run in a cluster with this one.
const MinRelease = "0.8.0"

// unsupportedVersions lists what the releases before MinRelease report although they have MinVersion. The
// match is exact, because embedded nodes have version numbers of their own.
var unsupportedVersions = []string{"0.5.0-dev", "0.6.0-dev", "0.7.0-dev"}

// IsSupported reports whether a session's node runs MinRelease or a later one.
func IsSupported(s *pb.Session) bool {
	return s.GetMachine() >= MinVersion && !slices.Contains(unsupportedVersions, s.GetVersion())
}

// VersionOfProgress is the first version in which the ledger records a message's progress at each
// port, which staged sends depend on.
const VersionOfProgress = 5

// VersionOfDestinations is the first version in which a delivery refers to a destination. In
// earlier versions it refers to a port's name.
const VersionOfDestinations = 5

// VersionOfLeases is the first version in which a grant includes its TTL and can request digests
// from the replicas.
const VersionOfLeases = 3

// versionOfPieces is the first version in which large commands are proposed in pieces.
const versionOfPieces = 3

// VersionOfAttention is the first version in which the ledger tracks alerts.
const VersionOfAttention = 3

// VersionOfRecords is the first version in which fates belong to a location and its source.
// In earlier versions each location has one record, with the location's name as key.
const VersionOfRecords = 3

// firstReleasedVersion is that of release 0.1.0. Only a cluster that is still forming has a lower one.
const firstReleasedVersion = 2

func isNewCluster(s *pb.State) bool { return s.GetVersion() < firstReleasedVersion }

// upgradeDelay is how long the ledger stays at its version after the last node was upgraded, so that an
// operator can put the previous release back.
const upgradeDelay = 7 * 24 * time.Hour

// PendingUpgrade returns the higher version that every node supports, or 0 if there is none. due is when
// the leader raises the version by itself; it is zero only if the leader does not wait, as in a new cluster.
func (l *Ledger) PendingUpgrade() (version uint32, due time.Time) {
	servers, err := l.Servers()
	if err != nil {
		return 0, due
	}
	l.View(func(s *pb.State) {
		version = nextVersion(s, servers)
		due = upgradeDue(s)
	})
	return version, due
}

func upgradeDue(s *pb.State) time.Time {
	if isNewCluster(s) {
		return time.Time{}
	}
	var last int64
	for _, session := range s.GetSessions() {
		if !session.GetExpired() {
			last = max(last, supportedSince(session))
		}
	}
	return time.UnixMilli(last).Add(upgradeDelay)
}

// supportedSince returns when a session's node began to support its version of the state machine.
func supportedSince(s *pb.Session) int64 { return cmp.Or(s.GetMachineSinceMs(), s.GetRegisteredAtMs()) }

// earlierSupport returns the machine_since_ms of a new session. A restart does not postpone an upgrade,
// but a return to the previous release does.
func (m *Machine) earlierSupport(next *pb.Session) int64 {
	for _, s := range m.s.Sessions {
		isPrevious := s.Node == next.Node && s.Registered == m.s.Nodes[s.Node].GetRegistered()
		if isPrevious && s.Machine == next.Machine && s.Machine > m.s.Version {
			return supportedSince(s)
		}
	}
	return 0
}

// UpgradeCommand returns the command that raises the state machine's version.
func (l *Ledger) UpgradeCommand(version uint32) (*pb.Command, error) {
	var deployments []*pb.Deployment
	l.View(func(s *pb.State) {
		if s.GetVersion() < VersionOfRecords && version >= VersionOfRecords {
			deployments = slices.Clone(s.GetDeployments()) // deployments are never modified
		}
	})
	sources, err := l.sourcesOf(deployments)
	if err != nil {
		return nil, err
	}
	return &pb.Command{Kind: &pb.Command_Upgrade{Upgrade: &pb.Upgrade{Version: version, Deployments: sources}}}, nil
}

// sourcesOf returns the sources of deployments that predate stored sources.
func (l *Ledger) sourcesOf(deployments []*pb.Deployment) (all []*pb.DeploymentSources, err error) {
	for _, d := range deployments {
		of := &pb.DeploymentSources{Version: d.GetVersion()}
		if l.cfg.Sources != nil {
			if of.Sources, err = l.cfg.Sources(d.GetParsed()); err != nil {
				return nil, fmt.Errorf("sources of deployment %d: %w", d.GetVersion(), err)
			}
		}
		all = append(all, of)
	}
	return all, nil
}

// nextVersion returns the highest version that this program and all live sessions support. It
// returns 0 if that is not higher than the current version, or if a server has no live session.
func nextVersion(s *pb.State, servers []Server) uint32 {
	lowest := map[string]uint32{} // by node, over its live sessions
	for _, session := range s.GetSessions() {
		if session.GetExpired() {
			continue
		}
		if v, ok := lowest[session.GetNode()]; !ok || session.GetMachine() < v {
			lowest[session.GetNode()] = session.GetMachine()
		}
	}
	next := uint32(MachineVersion)
	for _, server := range servers {
		v, ok := lowest[server.Node]
		if !ok {
			return 0
		}
		next = min(next, v)
	}
	// A node with a session may become a server again, and the state machine checks all
	// sessions, too.
	for _, v := range lowest {
		next = min(next, v)
	}
	if next <= s.GetVersion() {
		return 0
	}
	return next
}
