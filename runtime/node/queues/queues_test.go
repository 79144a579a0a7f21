package queues

import (
	"bytes"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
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
