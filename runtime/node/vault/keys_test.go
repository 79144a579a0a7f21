package vault_test

import (
	"testing"

	"google.golang.org/protobuf/proto"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

func TestRotationKeepsValuesAndRetiresTheOldKey(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster, a *node) {
		b := c.join("b", "member")
		old, err := a.Key()
		check(t, err)
		check(t, a.RotateKey(t.Context()))
		a.opens(t, "ftp", password)
		b.opens(t, "ftp", password)
		if _, err := old.Open("ftp", c.state().GetVault().GetSecrets()["ftp"].GetSealed()); err == nil {
			t.Error("the old key still decrypts the secret")
		}
	})
}

func TestWriteThatRacesWithARotationIsNotLost(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster, a *node) {
		c.beforeProposal = func() error { return a.SetSecret(t.Context(), "ftp", "write wins") }
		check(t, a.RotateKey(t.Context()))
		a.opens(t, "ftp", "write wins")

		c.beforeProposal = func() error { return a.RotateKey(t.Context()) }
		check(t, a.SetSecret(t.Context(), "ftp", "rotation wins"))
		a.opens(t, "ftp", "rotation wins")
	})
}

func TestRotationThatCouldLoseSecretsIsRefused(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster, a *node) {
		c.storeDamaged("bank")
		before := c.state().GetVault()
		wantError(t, a.RotateKey(t.Context()), "set it again or delete it")
		wantError(t, c.newNode("b", "member").RotateKey(t.Context()), "has not registered its identity")
		wantError(t, c.join("b", "member").RotateKey(t.Context()), "cannot decrypt the cluster's secrets yet")
		wantError(t, c.join("w", "witness").RotateKey(t.Context()), "run the command on a member")
		if !proto.Equal(c.state().GetVault(), before) {
			t.Error("a refused rotation changed the vault")
		}
	})
}

func TestEachNewIdentityGetsTheKeyDespiteALostProposal(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster, a *node) {
		go a.Run(t.Context())
		for range 2 { // the second time, b has lost its disk
			c.dropNextProposal()
			b := c.join("b", "member")
			b.cannotOpen(t, "ftp", "cannot decrypt the cluster's secrets yet")
			advance()
			b.opens(t, "ftp", password)
		}
	})
}

func TestShareOfAWrongKeyIsReportedAndFixedByRotation(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster, a *node) {
		b := c.join("b", "member")
		wrong, err := secrets.NewKey()
		check(t, err)
		share := &pb.Share{Recipient: b.cfg.Identity.Recipient()}
		share.Key, err = wrong.ShareWith(share.Recipient)
		check(t, err)
		c.apply(&pb.Command{Kind: &pb.Command_ShareKey{ShareKey: &pb.ShareKey{
			Recipient: c.state().GetVault().GetRecipient(), Shares: map[string]*pb.Share{"b": share},
		}}})
		b.cannotOpen(t, "ftp", "fairlead secret rotate-key")
		check(t, a.RotateKey(t.Context()))
		b.opens(t, "ftp", password)
	})
}
