package node

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/authority"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/alertlog"
	"github.com/fairlead-io/fairlead/runtime/node/settings"
)

func TestNotificationsFollowTheClusterSettings(t *testing.T) {
	t.Parallel()
	var path atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { path.Store(r.URL.Path) }))
	t.Cleanup(server.Close)
	n := startPrepared(t, func(n *Node) {
		n.thresholds = alertlog.Thresholds{Look: 50 * time.Millisecond, Lasts: time.Hour}
	}, longLease)[0]
	ctx := t.Context()
	until(t, "the secret is set", func() bool { return n.vault.SetSecret(ctx, "hook", server.URL+"/key") == nil })
	until(t, "notify is set", func() bool {
		_, err := n.settings.EditSettings(ctx, api.SettingsEdit{Set: map[string]string{"notify.url": "${secret:hook}"}})
		return err == nil
	})
	until(t, "the ledger takes an alert", func() bool {
		attend := &pb.Attend{Begin: []*pb.Concern{{Key: "port/erp", Kind: "port", Name: "erp", Text: "port erp is down"}}}
		return n.peers.Propose(ctx, &pb.Command{Kind: &pb.Command_Attend{Attend: attend}}) == nil
	})
	until(t, "the webhook is called", func() bool { return path.Load() == "/key" })
	if err := n.vault.RemoveSecret(ctx, "hook"); err == nil || !strings.Contains(err.Error(), "notify.url") {
		t.Errorf("removing a secret that a setting uses: %v", err)
	}
}

func TestDamagedSettingsCacheRequiresToken(t *testing.T) {
	t.Parallel()
	n := startPrepared(t, func(n *Node) {
		n.cfg.File.Cluster.BootstrapExpect = 3 // there is never a leader
		if err := os.WriteFile(filepath.Join(n.cfg.File.Node.DataDir, "settings.json"), []byte(`{"revis`), 0o600); err != nil {
			t.Fatal(err)
		}
	}, longLease)[0]
	if !n.settings.RequiresToken(t.Context()) || settings.LastKnown(n.cfg.File).Err == nil {
		t.Error("a node that has lost its settings is open")
	}
}

// A new cluster stores its CA a moment after its first election. This one never does, because the
// CA is too large for a secret.
func TestBackupOfNewClusterWaitsForCA(t *testing.T) {
	t.Parallel()
	n := startPrepared(t, func(n *Node) {
		if err := authority.FilesIn(n.cfg.File.Node.DataDir).Write(authority.Credentials{Founding: make([]byte, 100<<10)}); err != nil {
			t.Fatal(err)
		}
	}, longLease)[0]
	until(t, "the cluster has a key for secrets", func() bool { return n.vault.SetSecret(t.Context(), "any", "value") == nil })
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if _, err := n.backend.CreateBackup(ctx, api.BackupRequest{Passphrase: "correct horse"}, io.Discard); err == nil || !strings.Contains(err.Error(), "try again in a moment") {
		t.Errorf("a backup without the CA: %v", err)
	}
}
