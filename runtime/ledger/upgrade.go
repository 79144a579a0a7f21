package ledger

import (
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
const MachineVersion = 7

// VersionOfProgress is the first version in which the ledger records a message's progress at each
// port, which staged sends depend on.
const VersionOfProgress = 5

// VersionOfReplies is the first version that records a destination's answer with a request's key.
// Owners must not propose one earlier.
const VersionOfReplies = 6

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
