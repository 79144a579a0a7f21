package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/control/keptdump"
	"github.com/fairlead-io/fairlead/internal/control/nodename"
	"github.com/fairlead-io/fairlead/internal/control/rehearsal"
	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/kept"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/settings"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

func newRestoreCommand(c *cli) *cobra.Command {
	var phrase passphraseFlag
	var revoke []string
	var verifyOnly, rehearse bool
	p := newNodeSetup()
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: "Create a one-node cluster from a backup, after all disks are lost",
		Long: `Create the first node of a new cluster from a backup, with the same certificate authority, HTTP
access, settings, tokens, secrets and journal. Stop the node first. An existing node file for the
cluster is kept. If there is none, or only the package's default, a new one is written. Then
start the node and let the other nodes join with empty data directories.

Embedded queues and batches are restored too, unless the data directory still has its own. Messages
that were on any node's disk are restored to this node.

The command refuses to run while a voter of the original cluster is reachable. To test a backup, use
--rehearsal: the restored node then joins no other node, sends no notifications and starts no endpoints.

With --verify-only, the command only reads the file. It exits with status 3 if the backup is incomplete.

Tokens that were revoked after the backup become valid again. The command lists all valid tokens.

A backup has no record of later deliveries, so every location is held until you release it. See
'fairlead status' and 'fairlead location release'.`,
		Example: "  fairlead restore /backup/edi.age --verify-only\n  fairlead restore /backup/edi.age -c /etc/fairlead/node.yaml",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			file, err := openBackupFile(args[0])
			if err != nil {
				return &usageError{err}
			}
			defer file.Close()
			if file.passphrase, err = c.passphrase(phrase, false); err != nil {
				return err
			}
			c.startProgress(cmd.Context(), "Checking the backup", file.progress.text)
			found, data, err := file.verify(cmd.Context())
			if err != nil {
				return &usageError{fmt.Errorf("%s: %w", args[0], err)}
			}
			b, err := decodeBackup(data)
			if err != nil {
				return fmt.Errorf("%s is not a valid backup: %w", args[0], err)
			}
			b.file = file
			b.dumps = found
			if verifyOnly {
				return c.verifyBackup(args[0], b)
			}
			c.startProgress(cmd.Context(), progressLabel(cmd), file.progress.text)
			done, err := restore(cmd.Context(), p, b, revoke, rehearse)
			if err != nil {
				return err
			}
			return c.print(done, done.table)
		},
	}
	p.flags(cmd)
	phrase.add(cmd)
	cmd.Flags().BoolVar(&verifyOnly, "verify-only", false, "check the backup and list its contents, without a cluster and without changing anything")
	cmd.Flags().BoolVar(&rehearse, "rehearsal", false, "restore an isolated copy for inspection, which is safe while the original cluster runs")
	cmd.Flags().StringSliceVar(&revoke, "revoke-token", nil, "tokens to leave out, such as those revoked since the backup")
	return cmd
}

// backup is a decoded backup file.
type backup struct {
	*pb.Backup
	state *pb.State
	ca    *authority.Authority // nil if the cluster had no built-in CA

	file *backupFile
	dumps
}

func decodeBackup(data []byte) (b backup, err error) {
	b.Backup = &pb.Backup{}
	if err := proto.Unmarshal(data, b.Backup); err != nil {
		return b, err
	}
	if b.state, err = ledger.StateIn(b.GetSnapshot()); err != nil {
		return b, err
	}
	sealed := b.state.GetVault().GetSecrets()[secrets.Authority].GetSealed()
	if sealed == nil {
		return b, nil
	}
	key, err := secrets.ParseKey(b.GetKey())
	if err != nil {
		return b, err
	}
	text, err := key.Open(secrets.Authority, sealed)
	if err != nil {
		return b, err
	}
	b.ca, err = authority.Parse([]byte(text))
	return b, err
}

// fileValues returns the cluster-wide keys of the node file that the backup was made on. Older
// backups lack them, but `cluster init`, which creates a CA, has always required tokens.
func (b backup) fileValues() config.ClusterValues {
	if b.GetSource() == nil && b.ca != nil {
		return config.ClusterValues{config.KeyHTTPAccess: strconv.Quote(config.HTTPToken)}
	}
	return b.GetSource().GetSettings()
}

func (b backup) hadSingleQueueServer() bool {
	old := b.fileValues()
	return old[config.KeyQueueEnabled] == "true" && old["queue_server.servers"] == "1"
}

// settingsFor returns the backup's cluster-wide settings. It adds the sections of the lost node
// file that are missing from both those settings and the new node file.
func (b backup) settingsFor(file *config.Node) config.ClusterValues {
	values := config.ClusterValues{}
	old, own := b.fileValues(), file.FileValues()
	stored := config.ClusterValues(b.state.GetSettings().GetValues())
	lost := map[string]bool{
		"listen":       old.Overrides(config.KeyHTTPAccess) && !own.Overrides(config.KeyHTTPAccess),
		"console":      !stored.HasSection("console") && !own.HasSection("console"),
		"notify":       old["notify.url"]+old["notify.smtp"] != "" && !stored.HasSection("notify") && !own.HasSection("notify"),
		"sign_in":      old["sign_in.issuer"] != "" && !stored.HasSection("sign_in") && file.SignIn.Issuer == "",
		"queue_server": old[config.KeyQueueEnabled] == "true" && !b.hadSingleQueueServer() && !file.QueueServer.Enabled,
	}
	for key, value := range old {
		if section, _, _ := strings.Cut(key, "."); lost[section] {
			values[key] = value
		}
	}
	maps.Copy(values, stored)
	if lost["listen"] || lost["sign_in"] {
		values[config.KeyHTTPAccess] = strconv.Quote(config.HTTPToken)
	}
	return values
}

// batchNotes warns about each port with batches, whose messages have already left their sources.
func (b backup) batchNotes() (notes []string) {
	for _, stored := range ledger.Applications(b.state) {
		d, err := config.DecodeDeployment(stored.GetParsed())
		if err != nil { // the node reports it
			continue
		}
		for name, port := range d.Qualified().SendPorts {
			if port.Batch.Store != "" {
				notes = append(notes, "Undelivered batches of send port "+name+" are not in the backup. "+
					"Their messages have left their sources: check `fairlead port batch list` and the destination, and resend any that are missing.")
			}
		}
	}
	slices.Sort(notes)
	return notes
}

// validTokens returns the tokens that work after the restore.
func (b backup) validTokens(revoked []string, now time.Time) []api.Token {
	list := []api.Token{}
	for _, name := range slices.Sorted(maps.Keys(b.state.GetTokens())) {
		t := b.state.GetTokens()[name]
		expires := time.UnixMilli(t.GetExpiresAtMs()).UTC()
		if t.GetRole() == ledger.RoleNode || slices.Contains(revoked, name) || t.GetExpiresAtMs() != 0 && expires.Before(now) {
			continue
		}
		token := api.Token{
			Name: name, Role: t.GetRole(), Made: time.UnixMilli(t.GetMadeAtMs()).UTC(), Certificate: t.GetCertificate(),
			Scope:  api.Scope{Hosts: api.List(t.GetHosts()), Groups: t.GetGroups(), Locations: t.GetLocations()},
			Queues: t.GetQueues(), Applications: t.GetApplications(),
		}
		if t.GetExpiresAtMs() != 0 {
			token.Expires = &expires
		}
		list = append(list, token)
	}
	return list
}

// restored is the result of a restore.
type restored struct {
	Node       string    `json:"node"`
	Config     string    `json:"config"`
	At         time.Time `json:"at"`
	Deployment uint64    `json:"deployment"`
	Cluster    string    `json:"cluster"`
	// TLS is true if nodes use mutual TLS. HTTPAccess is token or open.
	TLS        bool   `json:"tls"`
	HTTPAccess string `json:"http_access"`
	// Settings has the keys of the cluster-wide settings.
	Settings []string    `json:"settings"`
	Tokens   []api.Token `json:"tokens"`
	Notes    []string    `json:"notes,omitempty"`
	// Queues has the embedded queues and stores that come back.
	Queues []string `json:"queues,omitempty"`
	// StoredMessages counts the messages from the nodes' disks, which are now all on this node.
	StoredMessages int  `json:"stored_messages,omitempty"`
	Rehearsal      bool `json:"rehearsal,omitempty"`
	// JournalSince is how far back the restored journal has receipts.
	JournalSince *time.Time `json:"journal_since,omitempty"`
}

func (r *restored) table(p *page) {
	p.linef(good, "Restored the backup of %s to node %s, with deployment %d", r.At.Format(time.RFC3339), r.Node, r.Deployment)
	p.facts([]fact{
		{"node file", r.Config}, {"TLS between nodes", map[bool]string{true: "on", false: "off"}[r.TLS]},
		{"HTTP access", r.HTTPAccess}, {"cluster settings", strings.Join(r.Settings, ", ")},
		{"queues", strings.Join(r.Queues, ", ")}, {"messages on disk", strconv.Itoa(r.StoredMessages)}, journalFact(r.JournalSince),
	})
	for _, note := range r.Notes {
		p.linef(warn, "%s", note)
	}
	var rows [][]cell
	for i := range r.Tokens {
		rows = append(rows, tokenRow(&r.Tokens[i], time.Now()))
	}
	p.section("VALID TOKENS", tokenHeader, rows)
	if len(rows) > 0 {
		p.linef(warn, "These tokens work even if they were revoked after the backup. Revoke them again with `fairlead token revoke NAME`.")
	}
	p.WriteByte('\n')
	if r.Rehearsal {
		p.linef(plain, "This is a rehearsal: the node joins no other node, sends no notifications and starts no endpoints.")
		p.linef(plain, "Start it and inspect it. When you are done, stop it and delete its data directory and node file.")
		return
	}
	p.linef(plain, "Stop the other nodes and empty their data directories. Then start this node, and join the others to it unless they use a shared secret.")
	p.linef(plain, "Start them too, and repeat the deployments made after the backup.")
	p.linef(plain, "Locations are held until you run `fairlead location release --all --stopped-at TIME` with the time at which the old cluster stopped.")
}

// restore writes the backup to the node's empty disk.
func restore(ctx context.Context, p *nodeSetup, b backup, revoke []string, rehearse bool) (*restored, error) {
	for _, name := range revoke {
		if b.state.GetTokens()[name] == nil {
			return nil, &usageError{fmt.Errorf("the backup has no token %q; its tokens are: %s", name, strings.Join(slices.Sorted(maps.Keys(b.state.GetTokens())), ", "))}
		}
	}
	target, err := planTarget(p, b)
	if err != nil {
		return nil, err
	}
	lock, err := lockForRestore(ctx, p.dataDir)
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	if rehearse {
		err = target.checkNoQueues()
	} else {
		err = target.checkOriginalStopped(ctx)
	}
	if err != nil {
		return nil, err
	}
	cfg, err := target.prepare()
	if err != nil {
		return nil, err
	}
	values := b.settingsFor(cfg)
	r := ledger.Restored{
		Node: cfg.Node.Name, DataDir: cfg.Node.DataDir, Address: cfg.Listen.Cluster, Snapshot: b.GetSnapshot(), At: time.UnixMilli(b.GetAtMs()),
		Settings: values, RevokedTokens: revoke, HasContent: b.content.Has, NewOrigin: rehearse,
	}
	if b.GetKey() != "" {
		if r.Shares, err = sharedWith(cfg, b.GetKey()); err != nil {
			return nil, err
		}
	}
	if rehearse { // it is another cluster, so the original's receipts and events are not its own
		b.journal = nil
	}
	var queues queuePlan
	r.PrepareQueues = func() (_ *pb.QueueImport, err error) {
		// The mark precedes the ledger, so that an interrupted rehearsal cannot start as a real cluster.
		if err := rehearsal.Mark(cfg.Node.DataDir, rehearse); err != nil {
			return nil, err
		}
		if queues, err = b.restoreQueues(ctx, cfg); err != nil {
			return nil, err
		}
		if err := b.restoreJournal(ctx, cfg.Node.DataDir); err != nil {
			return nil, err
		}
		return queues.record, b.restoreContent(ctx, cfg)
	}
	remains, err := ledger.Restore(r)
	if errors.Is(err, ledger.ErrNotEmpty) {
		return nil, &usageError{fmt.Errorf("%w; move everything out of %s first", err, cfg.Node.DataDir)}
	}
	if err != nil {
		return nil, err
	}
	if err := errors.Join(settings.Forget(cfg), nodename.Store(cfg.Node.DataDir, cfg.Node.Name)); err != nil {
		return nil, err
	}
	if err := giveToOwner(cfg.Node.DataDir); err != nil {
		return nil, fmt.Errorf("transfer the ledger to the owner of %s: %w", cfg.Node.DataDir, err)
	}
	done := &restored{
		Node: cfg.Node.Name, Config: p.file, At: r.At.UTC(), Deployment: remains.Deployment, Cluster: remains.ClusterID,
		TLS: cfg.TLS.Enabled(), HTTPAccess: config.HTTPOpen, Settings: api.List(slices.Sorted(maps.Keys(values))),
		Tokens: b.validTokens(revoke, time.Now()), Notes: slices.Concat(target.notes, b.GetWarnings(), queues.notes), Queues: queues.queues,
		StoredMessages: len(b.content), Rehearsal: rehearse, JournalSince: b.receiptsSince(),
	}
	if rehearse { // it needs no second node
		done.Notes = slices.DeleteFunc(done.Notes, func(note string) bool { return note == importNote })
	}
	if effective, _ := cfg.WithCluster(values); effective.RequiresAuthentication() { // usable even with an error
		done.HTTPAccess = config.HTTPToken
	}
	return done, nil
}

// restoreContent puts the content of all nodes' disks on this one.
func (b backup) restoreContent(ctx context.Context, cfg *config.Node) error {
	store, err := kept.Open(filepath.Join(cfg.Node.DataDir, "kept"), 0, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	if err := store.Unconfirm(time.UnixMilli(b.GetAtMs())); err != nil || len(b.content) == 0 {
		return err
	}
	_, dump, err := b.file.afterQueues(ctx)
	if err != nil {
		return err
	}
	return keptdump.Restore(dump, store)
}

func lockForRestore(ctx context.Context, dir string) (*datadir.Lock, error) {
	if err := datadir.RefuseSMB(dir); err != nil {
		return nil, err
	}
	if err := durable.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	if err := ownedByCaller(dir); err != nil && os.Geteuid() != 0 {
		return nil, &usageError{err}
	}
	ctx, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	lock, err := datadir.Open(ctx, dir)
	if err != nil {
		return nil, fmt.Errorf("stop the node first (`%s`): %w", stopService, err)
	}
	return lock, nil
}

// sharedWith encrypts the key of the cluster's secrets for the node.
func sharedWith(cfg *config.Node, text string) (map[string]*pb.Share, error) {
	identity, err := secrets.OpenIdentity(cfg.Node.DataDir, cfg.Secrets.Passphrase.Reveal())
	if err != nil {
		return nil, err
	}
	key, err := secrets.ParseKey(text)
	if err != nil {
		return nil, err
	}
	sealed, err := key.ShareWith(identity.Recipient())
	return map[string]*pb.Share{cfg.Node.Name: {Recipient: identity.Recipient(), Key: sealed}}, err
}
