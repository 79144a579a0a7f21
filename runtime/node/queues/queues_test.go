package queues

import (
	"bytes"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/membership"
)

// Nodes read the gossip key when they start, and `fairlead cluster rotate-keys` changes it in between.
func TestQueueServerJoinsAfterKeyRotation(t *testing.T) {
	before, after := &config.Node{}, &config.Node{}
	for _, f := range []*config.Node{before, after} {
		f.Node.DataDir = "/var/lib/fairlead"
		f.TLS.CA = authority.FilesIn(f.Node.DataDir).CA()
	}
	before.Cluster.GossipKey, after.Cluster.GossipKey = "0123456789abcdef", "fedcba9876543210"
	if !bytes.Equal(serversSecret(before), serversSecret(after)) {
		t.Error("the servers of a node that started before the rotation, and of one that started after, refuse each other")
	}
	before.TLS.CA, after.TLS.CA = "", "/etc/ssl/company.pem" // a CA that also issues certificates to others
	for _, f := range []*config.Node{before, after} {
		if string(serversSecret(f)) != f.Cluster.GossipKey.Reveal() {
			t.Errorf("with the CA %q, any certificate holder is admitted", f.TLS.CA)
		}
	}
}

func TestMembersAreUnknownUntilGossipHasSeenEveryNode(t *testing.T) {
	servers := []ledger.Server{{Node: "a", Disk: "01"}, {Node: "b", Disk: "02"}}
	seen := map[string]membership.Member{"a": {Meta: membership.Meta{QueueDisk: "0a"}}}
	member := func(node string) (membership.Member, bool) {
		m, ok := seen[node]
		return m, ok
	}
	if got := serverNames(servers, member); got != nil {
		t.Errorf("got %v, which would remove the server of b", got)
	}
	seen["b"] = membership.Member{State: membership.Dead, Meta: membership.Meta{QueueDisk: "0b"}}
	if got, want := serverNames(servers, member), []string{"a_0a", "b_0b"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
