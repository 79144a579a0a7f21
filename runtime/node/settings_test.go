package node

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/concerns"
	"github.com/fairlead-io/fairlead/runtime/node/settings"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

func TestNotificationsFollowTheClusterSettings(t *testing.T) {
	var path atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { path.Store(r.URL.Path) }))
	t.Cleanup(server.Close)
	n := startPrepared(t, func(n *Node) {
		n.patience = concerns.Patience{Look: 50 * time.Millisecond, Lasts: time.Hour}
	}, "lan")[0]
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

func TestADamagedSettingsCacheClosesTheAPI(t *testing.T) {
	n := startPrepared(t, func(n *Node) {
		n.cfg.File.Cluster.BootstrapExpect = 3 // there is never a leader
		if err := os.WriteFile(filepath.Join(n.cfg.File.Node.DataDir, "settings.json"), []byte(`{"revis`), 0o600); err != nil {
			t.Fatal(err)
		}
	}, "lan")[0]
	if !n.settings.RequiresToken(t.Context()) || settings.LastKnown(n.cfg.File).Err == nil {
		t.Error("a node that has lost its settings is open")
	}
}

func TestTheFirstPossibleBackupOfANewClusterHasItsCA(t *testing.T) {
	n := startPrepared(t, func(n *Node) {
		ca, err := authority.New("test", time.Now())
		if err != nil {
			t.Fatal(err)
		}
		founding, err := ca.Encode()
		if err == nil {
			err = authority.FilesIn(n.cfg.File.Node.DataDir).Write(authority.Credentials{Founding: founding})
		}
		if err != nil {
			t.Fatal(err)
		}
	}, "lan")[0]
	var sealed []byte
	until(t, "a backup succeeds", func() bool {
		var err error
		sealed, err = n.backend.Backup(t.Context(), "correct horse")
		return err == nil
	})
	var b pb.Backup
	data, err := secrets.OpenFile("correct horse", sealed)
	if err == nil {
		err = proto.Unmarshal(data, &b)
	}
	if err != nil {
		t.Fatal(err)
	}
	if ca, err := ledger.SecretIn(b.GetSnapshot(), secrets.Authority); ca == nil || b.GetKey() == "" {
		t.Errorf("the backup lacks the CA or its key: %v", err)
	}
}
