package vault_test

import (
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/runtime/node/vault"
	"github.com/fairlead-io/fairlead/runtime/secrets"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

func TestWitnessGetsNeitherTheKeyNorEndpointSecrets(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster, a *node) {
		w := c.join("w", "witness")
		check(t, a.RotateKey(t.Context()))
		go a.Run(t.Context())
		advance()
		_, err := w.Key()
		wantError(t, err, "this node is a witness")
		w.cannotOpen(t, "ftp", "this node is a witness")
	})
}

func TestMemberLendsOnlyCurrentSecretsThatAWitnessNeeds(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster, a *node) {
		check(t, a.SetSecret(t.Context(), secrets.Credentials, "gossip key"))
		c.join("w", "witness").opens(t, secrets.Credentials, "gossip key")
		for name, request := range map[string]*peerpb.LendRequest{
			"endpoint's secret": {Node: "w", Name: "ftp"},
			"unknown node":      {Node: "x", Name: secrets.Credentials},
			"lagging replica":   {Node: "w", Name: secrets.Credentials, Changed: 1000},
		} {
			_, err := vault.SecretServer{Vault: a.Vault}.Lend(t.Context(), request)
			if status.Code(err) != codes.FailedPrecondition {
				t.Errorf("%s: got %v, want a refusal", name, err)
			}
		}
	})
}

func TestWitnessTriesEveryMemberAndNeverUsesAnOldValue(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster, a *node) {
		c.notifyWith("ftp")
		c.join("b", "member")
		check(t, a.RotateKey(t.Context())) // gives b the key
		w := c.join("w", "witness")
		delete(c.nodes, "a")
		w.opens(t, "ftp", password)
		check(t, a.SetSecret(t.Context(), "ftp", "new"))
		delete(c.nodes, "b")
		w.cannotOpen(t, "ftp", "a: unreachable; b: unreachable")
	})
}

func TestWitnessBorrowsBeforeTheMembersFail(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster, _ *node) {
		w := c.join("w", "witness")
		go w.Run(t.Context())
		c.notifyWith("ftp")
		advance()
		delete(c.nodes, "a")
		w.opens(t, "ftp", password)
	})
}
