package node

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// opens returns a condition that holds when the node decrypts the secret to this value.
func opens(n *Node, name, value string) func() bool {
	return func() bool {
		got, err := n.vault.Open(name)
		return err == nil && got == value
	}
}

// Every member can decrypt every secret, including those set through other nodes, before and
// after a key rotation.
func TestEveryMemberDecryptsSecrets(t *testing.T) {
	t.Parallel()
	nodes := startNodes(t, longLease, longLease, longLease)
	a, b, c := nodes[0], nodes[1], nodes[2]
	until(t, "the ledger is upgraded", a.peers.Upgraded)
	set := func(n *Node, name, value string) {
		t.Helper()
		if err := n.backend.SetSecret(t.Context(), name, value); err != nil {
			t.Fatal(err)
		}
	}
	set(b, "ftp", "one")
	set(a, "bank", "two")
	for _, n := range nodes {
		until(t, n.name+" opens both", func() bool { return opens(n, "ftp", "one")() && opens(n, "bank", "two")() })
	}
	if err := c.backend.RotateKey(t.Context()); err != nil {
		t.Fatal(err)
	}
	set(c, "ftp", "three")
	for _, n := range nodes {
		until(t, n.name+" opens both with the new key", func() bool { return opens(n, "ftp", "three")() && opens(n, "bank", "two")() })
	}
	if _, err := a.vault.Open("other"); err == nil || !strings.Contains(err.Error(), "fairlead secret set other") {
		t.Errorf("a secret that does not exist: %v", err)
	}
}

// A node without the cluster's key gets it from a member, regardless of which node is the leader.
func TestKeyIsSharedWithNewNodes(t *testing.T) {
	t.Parallel()
	nodes := startNodes(t, longLease, longLease, longLease)
	a := nodes[0]
	until(t, "all nodes have registered", func() bool {
		ready := a.peers.Upgraded()
		a.ledger.View(func(s *pb.State) { ready = ready && len(ledger.Recipients(s)) == len(nodes) })
		return ready
	})
	if err := a.backend.SetSecret(t.Context(), "ftp", "one"); err != nil {
		t.Fatal(err)
	}
	key, err := a.vault.Key()
	if err != nil {
		t.Fatal(err)
	}
	// The same key, which only node-a has.
	sealed, err := key.ShareWith(a.identity.Recipient())
	if err != nil {
		t.Fatal(err)
	}
	mine := map[string]*pb.Share{a.name: {Recipient: a.identity.Recipient(), Key: sealed}}
	v := vaultOf(a)
	command := &pb.SetKey{Recipient: v.GetRecipient(), Shares: mine, Seen: v.GetChanged(), Sealed: map[string][]byte{"ftp": v.GetSecrets()["ftp"].GetSealed()}}
	if err := a.peers.ProposeAndApply(t.Context(), &pb.Command{Kind: &pb.Command_SetKey{SetKey: command}}); err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes {
		until(t, n.name+" has a share again", func() bool {
			return len(vaultOf(n).GetShares()) == len(nodes) && opens(n, "ftp", "one")()
		})
	}
}

func vaultOf(n *Node) (v *pb.Vault) {
	n.ledger.View(func(s *pb.State) { v = s.GetVault() })
	return v
}
