package access

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// retry repeats a command that an election may interrupt.
func retry(t *testing.T, what string, do func(context.Context) error) {
	t.Helper()
	await.Until(t, what, func() bool {
		err := do(t.Context())
		if err != nil {
			t.Logf("%s: %v", what, err)
		}
		return err == nil
	})
}

// The checks share one cluster, because it takes a while until three nodes vote.
func TestTwoMembersAndAWitness(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3, testcluster.Witness, testcluster.QueueServers)
	t.Run("no port answers without credentials", func(t *testing.T) { noPortAnswersWithoutCredentials(t, c) })
	t.Run("the witness works without the key to the secrets", func(t *testing.T) { witnessWorksWithoutTheKey(t, c) })
	t.Run("backups without a quorum require the socket", func(t *testing.T) { backupNeedsTheSocket(t, c) })
}

func witnessWorksWithoutTheKey(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	member, witness := client(t, c.Nodes[0]), client(t, c.Nodes[2])
	retry(t, "set a secret at the witness", func(ctx context.Context) error { return witness.SetSecret(ctx, "bank", "correct horse") })
	retry(t, "rotate the key", member.RotateKey)
	certificate := filepath.Join(c.Nodes[2].Dir, "data", "tls", "node.pem")
	before, err := os.ReadFile(certificate)
	check(t, err)
	retry(t, "rotate the certificates", member.RotateCredentials)
	if after, err := os.ReadFile(certificate); err != nil || string(after) == string(before) {
		t.Errorf("the witness has kept its certificate: %v", err)
	}
	retry(t, "create a join token at the witness", func(ctx context.Context) error {
		_, err := witness.MakeJoinToken(ctx, api.MaxJoinToken)
		return err
	})

	_, exported := witness.ExportSecrets(t.Context(), "passphrase")
	_, backedUp := witness.Backup(t.Context(), "passphrase")
	for _, err := range []error{exported, backedUp} {
		if err == nil || !strings.Contains(err.Error(), "run the command on a member") {
			t.Errorf("the witness can decrypt the secrets: %v", err)
		}
	}
	events, err := member.Events(t.Context(), 0)
	check(t, err)
	for _, e := range events {
		if strings.HasPrefix(e.Kind, "key-") && strings.Contains(e.Text, c.Nodes[2].Name) {
			t.Errorf("the witness got the key: %s", e.Text)
		}
	}
}

// A node without a quorum cannot know whether a token was revoked.
func backupNeedsTheSocket(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	n := c.Nodes[0]
	socket := client(t, n)
	var token *api.NewToken
	retry(t, "create a token", func(ctx context.Context) (err error) {
		token, err = socket.MakeToken(ctx, rand.Text(), api.TokenRequest{Role: api.RoleAdmin})
		return err
	})
	file, err := config.LoadNode(filepath.Join(n.Dir, "node.yaml"))
	check(t, err)
	remote, err := api.Dial("http://" + file.Listen.HTTP)
	check(t, err)
	defer remote.Close()
	remote.Token = token.Secret
	retry(t, "make a backup with the token", func(ctx context.Context) error { _, err := remote.Backup(ctx, "passphrase"); return err })

	check(t, errors.Join(c.Nodes[1].Kill(), c.Nodes[2].Kill()))
	var refusal *api.Problem
	if _, err := remote.Backup(t.Context(), "passphrase"); !errors.As(err, &refusal) || refusal.Status != http.StatusServiceUnavailable {
		t.Errorf("backup with a token: got %v, want a refusal", err)
	}
	if _, err := remote.Status(t.Context()); err != nil {
		t.Errorf("status with a token: %v", err)
	}
	retry(t, "make a backup over the socket", func(ctx context.Context) error { _, err := socket.Backup(ctx, "passphrase"); return err })
}
