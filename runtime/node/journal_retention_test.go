package node

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// lastIsWitness makes node-c a witness.
func lastIsWitness(n *Node) {
	if n.cfg.File.Node.Name == "node-c" {
		n.cfg.File.Node.Role = "witness"
	}
}

func syncJournalOf(t *testing.T, n *Node) {
	t.Helper()
	until(t, "the node has caught up", func() bool { return n.backend.Ready(t.Context()) == nil && n.peers.Journal(t.Context()) == nil })
	if err := n.journal.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func TestJournalLimitsApplyWithoutARestart(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	nodes := startPrepared(t, lastIsWitness, longLease, longLease, longLease)
	member, witness := nodes[0], nodes[2]
	set := func(values map[string]string) string {
		t.Helper()
		result, err := witness.backend.EditSettings(t.Context(), api.SettingsEdit{Set: values})
		if err != nil {
			t.Fatal(err)
		}
		return strings.Join(result.Warnings, "\n")
	}
	for _, n := range nodes {
		syncJournalOf(t, n)
	}
	old := time.Now().Add(-100 * day)
	member.journal.Add(journal.Entry{Position: journal.Position{Cluster: member.ledger.ClusterID(), Index: 1 << 40}, After: 1<<40 - 1, AtMs: old.UnixMilli()})
	syncJournalOf(t, member)

	if warning := set(map[string]string{"journal.max_age": "800d", "journal.max_bytes": "8GiB"}); warning != "" {
		t.Errorf("higher limits have the warning %q", warning)
	}
	want := journal.Retention{MaxAge: 800 * day, MaxBytes: 8 << 30}
	until(t, "the limits apply", func() bool {
		return member.journal.Stats().Retention == want && witness.journal.Stats().Retention == journal.Retention{MaxAge: 7 * day, MaxBytes: 8 << 30}
	})
	member.setJournalRetention(config.ClusterValues{"journal.max_age": `{"years": 7}`})
	if got := member.journal.Stats().Retention; got != want {
		t.Errorf("an unreadable setting has changed the limits to %+v", got)
	}
	if warning := set(map[string]string{"journal.max_age": "30d"}); !strings.Contains(warning, "from "+old.UTC().Format(time.DateOnly)) {
		t.Errorf("a shorter period has the warning %q", warning)
	}
}

func TestUnwritableJournalIsAnAlert(t *testing.T) {
	t.Parallel()
	n := startNodes(t, longLease)[0]
	syncJournalOf(t, n)
	dir := journal.DirIn(n.cfg.File.Node.DataDir)
	if err := errors.Join(os.Rename(dir, dir+".aside"), os.WriteFile(dir, nil, 0o600), n.peers.Journal(t.Context())); err != nil {
		t.Fatal(err)
	}
	raised := func() bool {
		_ = n.journal.Sync(t.Context())
		return slices.Contains(alertKeys(t, n, ""), "node/node-a/journal write")
	}
	until(t, "the alert is raised", raised)
	if err := errors.Join(os.Remove(dir), os.Rename(dir+".aside", dir)); err != nil {
		t.Fatal(err)
	}
	until(t, "the alert ends", func() bool { return !raised() })
}

func TestBackupOfADamagedJournalWarns(t *testing.T) {
	t.Parallel()
	n := startNodes(t, longLease)[0]
	syncJournalOf(t, n)
	if err := os.WriteFile(filepath.Join(journal.DirIn(n.cfg.File.Node.DataDir), "00000001.blocks"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the first finds the damage
		report, err := n.backend.CreateBackup(t.Context(), api.BackupRequest{Passphrase: "correct horse"}, &bytes.Buffer{})
		if err != nil || !strings.Contains(strings.Join(report.Warnings, ""), "journal") {
			t.Errorf("got %+v, %v", report, err)
		}
	}
}

// The witness has every entry, but does not count.
func TestLastCopyOfTheJournalIsAnnounced(t *testing.T) {
	t.Parallel()
	nodes := startPrepared(t, lastIsWitness, longLease, longLease, longLease)
	a, b := nodes[0], nodes[1]
	for _, n := range nodes {
		syncJournalOf(t, n)
	}
	command := func(via *Node, node, command string) string {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		reply, err := via.backend.SetNode(ctx, node, command)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Join(reply.Warnings, "\n")
	}
	if warning := command(a, a.name, api.NodeDrain); warning != "" {
		t.Errorf("another member has the journal, but the drain says %q", warning)
	}
	if warning := command(a, b.name, api.NodeDrain); !strings.Contains(warning, "no remaining member has") {
		t.Errorf("the drain of the last member says %q", warning)
	}

	// The made-up entry of node-b stays unique, because nodes copy nothing beyond their ledgers.
	command(a, a.name, api.NodeResume)
	id := a.ledger.ClusterID()
	a.journal.Add(journal.Entry{Position: journal.Position{Cluster: id, Index: 1 << 41}, After: 1<<41 - 1, AtMs: time.Now().UnixMilli()})
	b.journal.Add(journal.Entry{Position: journal.Position{Cluster: id, Index: 1 << 40}, After: 1<<40 - 1, AtMs: time.Now().UnixMilli()})
	report, err := a.backend.CreateBackup(t.Context(), api.BackupRequest{Passphrase: "correct horse"}, &bytes.Buffer{})
	if err != nil || !strings.Contains(strings.Join(report.Warnings, ""), "lacks entries that node-b has") {
		t.Errorf("the backup reports %+v, %v", report, err)
	}
	until(t, "node-a knows what node-b has", func() bool { return len(a.journal.Report().Peers[b.name]) > 1 })
	if err := b.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	var reply *api.NodeReply
	until(t, "node-b is removed", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
		defer cancel()
		reply, err = a.backend.SetNode(ctx, b.name, api.NodeRemove)
		return err == nil
	})
	if !strings.Contains(strings.Join(reply.Warnings, ""), "no remaining member has") {
		t.Errorf("the removal says %q", reply.Warnings)
	}
}
