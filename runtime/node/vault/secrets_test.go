package vault_test

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/runtime/api"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/vault"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

func TestSecretIsStoredEncryptedAndSurvivesARestart(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster, a *node) {
		a.Vault = vault.New(a.cfg)
		a.opens(t, "ftp", password)
		key, err := a.Key()
		check(t, err)
		stored, err := proto.Marshal(c.state())
		check(t, err)
		for _, secret := range []string{password, key.Encode()} {
			if bytes.Contains(stored, []byte(secret)) {
				t.Errorf("the ledger contains %q", secret)
			}
		}
	})
}

func TestFailedWriteIsReportedWithoutTheValue(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster, a *node) {
		wantError(t, a.SetSecret(t.Context(), "bad name", password), "invalid secret name")
		wantError(t, a.SetSecret(t.Context(), "ftp", strings.Repeat(password, 10_000)), "secret ftp")
		c.dropNextProposal()
		wantError(t, a.SetSecret(t.Context(), "ftp", password+"2"), "cannot commit")
		a.opens(t, "ftp", password)
	})
}

func TestInternalSecretsAreNotListed(t *testing.T) {
	withCluster(t, func(t *testing.T, _ *cluster, a *node) {
		check(t, a.SetSecret(t.Context(), secrets.Authority, "ca key"))
		if got := a.Names(); !slices.Equal(got, []string{"ftp"}) {
			t.Errorf("got names %q, want only ftp", got)
		}
		got, err := a.Secrets(t.Context())
		check(t, err)
		want := []api.Secret{{Name: "ftp", Changed: time.Now().UTC(), UsedBy: []string{}}}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}

func TestSecretInUseCannotBeDeleted(t *testing.T) {
	withCluster(t, func(t *testing.T, _ *cluster, a *node) {
		ctx := t.Context()
		var p *api.Problem
		if err := a.RemoveSecret(ctx, "other"); !errors.As(err, &p) || p.Type != api.TypeNotFound {
			t.Errorf("remove an unknown secret: %v", err)
		}
		a.cfg.File.SignIn.ClientSecret = "${secret:ftp}"
		if err := a.RemoveSecret(ctx, "ftp"); !errors.As(err, &p) || !strings.Contains(p.Detail, "sign_in") {
			t.Errorf("remove the secret of the issuer: %v", err)
		}
		a.cfg.File.SignIn.ClientSecret = ""
		check(t, a.RemoveSecret(ctx, "ftp"))
		if list, err := a.Secrets(ctx); err != nil || len(list) != 0 {
			t.Errorf("remaining secrets: %v, %v", list, err)
		}
		a.cannotOpen(t, "ftp", "fairlead secret set ftp")
	})
}

func TestRefusedDeleteNamesEveryUser(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster, a *node) {
		c.notifyWith("ftp")
		c.apply(&pb.Command{Kind: &pb.Command_Deploy{Deploy: &pb.Deploy{Version: 1, Parsed: []byte(`{
			"receive_locations": {"in": {"endpoint": {"password": "${secret:ftp}"}}},
			"send_ports": {"out": {"endpoint": {"password": "${secret:ftp}"}}, "unrelated": {}}
		}`)}}})
		wantError(t, a.RemoveSecret(t.Context(), "ftp"), "used by notify.url, in, out:")
		a.opens(t, "ftp", password)
	})
}

func TestAwaitReturnsOnceTheSecretExists(t *testing.T) {
	withCluster(t, func(t *testing.T, _ *cluster, a *node) {
		start := time.Now()
		time.AfterFunc(time.Second, func() {
			if err := a.SetSecret(t.Context(), "bank", "pin"); err != nil {
				t.Error(err)
			}
		})
		a.Await(t.Context(), "${secret:ftp} ${secret:bank}")
		if got := time.Since(start); got != time.Second {
			t.Errorf("waited for %v, want 1s", got)
		}
		synctest.Wait()
	})
}

func TestEachChangeIgnoresOtherCommands(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster, a *node) {
		calls := make(chan struct{}, 10)
		go a.EachChange(t.Context(), func() { calls <- struct{}{} })
		synctest.Wait()
		check(t, a.SetSecret(t.Context(), "ftp", "new"))
		synctest.Wait()
		c.join("b", "member")
		synctest.Wait()
		if len(calls) != 1 {
			t.Errorf("got %d calls, want 1", len(calls))
		}
	})
}

func TestExportIsNeverUnauditedOrPartial(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster, a *node) {
		c.storeDamaged(secrets.Authority) // an export that read internal secrets would fail earlier
		c.dropNextProposal()
		_, err := a.ExportSecrets(t.Context(), "passphrase")
		wantError(t, err, "cannot record the export")
		c.storeDamaged("bank")
		_, err = a.ExportSecrets(t.Context(), "passphrase")
		wantError(t, err, "bank")
	})
}
