package node

import (
	"bufio"
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"runtime/debug"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/control/keptdump"
	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

// backupStepTimeout limits each wait for the ledger during a backup, and backupNoteTimeout the wait
// for a quorum.
const (
	backupStepTimeout = 3 * time.Minute
	backupNoteTimeout = 5 * time.Second
	backupNoteRetry   = 250 * time.Millisecond
)

var _ api.BackupCreator = (*backend)(nil)

// CreateBackup writes the dumps of the messages, the journal, and then a pb.Backup.
func (b *backend) CreateBackup(ctx context.Context, q api.BackupRequest, w io.Writer) (report api.BackupReport, err error) {
	n := b.node
	if n.rehearsal { // a scheduled job could replace production's backup with this outdated state
		return report, rehearsalRefusal("creates no backups")
	}
	current, err := b.beginBackup(ctx)
	if err != nil {
		return report, err
	}
	buffered := bufio.NewWriter(w) // holds the header back, so that an early error reaches the client
	sealed, err := secrets.SealStream(q.Passphrase, buffered)
	if err != nil {
		return report, err
	}
	debug.FreeOSMemory() // or the heap grows to twice the 256 MiB that the passphrase has just taken
	data, err := b.writeMessages(ctx, sealed)
	if err != nil {
		return report, err
	}
	if !q.NoJournal { // after the snapshot, so that it has all of the snapshot's entries
		warnings, err := b.writeJournal(ctx, sealed)
		if err != nil {
			return report, err
		}
		data.Warnings = append(data.Warnings, warnings...)
	}
	if !current {
		data.Incomplete = new(true)
		at := time.UnixMilli(data.AtMs).UTC().Format(time.RFC3339)
		data.Warnings = append(data.Warnings, "Node "+n.cfg.File.Node.Name+" could not reach a quorum, so the backup has the state of "+at)
	}
	for _, warning := range data.Warnings {
		n.log.Warn("backup has a warning", "by", api.Caller(ctx), "warning", warning)
	}
	encoded, err := proto.Marshal(data)
	if err != nil {
		return report, err
	}
	if _, err := sealed.Write(encoded); err != nil {
		return report, err
	}
	report = api.BackupReport{Incomplete: data.GetIncomplete(), Warnings: data.Warnings}
	return report, errors.Join(sealed.Close(), buffered.Flush())
}

// writeMessages writes the queues and the content on the nodes' disks, and returns the ledger of the
// same moment.
func (b *backend) writeMessages(ctx context.Context, w io.Writer) (data *pb.Backup, _ error) {
	n := b.node
	disks := keptdump.NewCollector(n.name, n.kept, n.knownNodes(), n.connToRunning)
	defer disks.Release()
	snapshot := func() error {
		return disks.Cut(ctx, func() (err error) {
			data, err = b.ledgerBackup(ctx)
			return err
		})
	}
	queues, err := n.queues.Export(ctx, w, snapshot)
	if err != nil { // the rest is still worth having
		queues.Missing = []string{"The embedded queues are not in the backup: " + err.Error()}
	}
	if data == nil {
		if err := snapshot(); err != nil {
			return nil, err
		}
	}
	state, err := ledger.StateIn(data.Snapshot)
	if err != nil {
		return nil, err
	}
	content, err := disks.Write(w, state)
	missing := slices.Concat(queues.Missing, content.Missing)
	data.Incomplete = new(len(missing) > 0)
	data.Warnings = slices.Concat(missing, queues.Inexact, content.Lost)
	return data, err
}

// writeJournal writes this node's journal, and describes what that lacks.
func (b *backend) writeJournal(ctx context.Context, w io.Writer) (warnings []string, _ error) {
	n := b.node
	journals := map[string]*journal.Report{}
	for name, r := range b.Reports(ctx) {
		journals[name] = r.Journal
	}
	own := journals[n.name]
	if sources := own.Sources(journals, time.Now()); len(sources) > 0 {
		warnings = append(warnings, "The journal of node "+n.name+" lacks entries that "+sources[0]+" has; repeat the backup on that node, or later")
	}
	err := n.journal.Reader().Export(ctx, journal.DumpWriter{W: w}, nil)
	expired := errors.Is(err, fs.ErrNotExist) && n.journal.Stats().Spans.Since().After(own.Spans.Since())
	switch {
	case err != nil && !errors.As(err, &journal.UnreadableError{}):
		return nil, err
	case err != nil && !expired:
		warnings = append(warnings, "The backup lacks a part of the journal: "+err.Error())
	case time.Since(own.DamagedAt) < 24*time.Hour:
		warnings = append(warnings, "The journal of node "+n.name+" was damaged recently, and lacks any entries that no other node could supply")
	}
	return warnings, nil
}

// knownNodes returns the nodes that may have content, running or not, unless an operator has removed them.
func (n *Node) knownNodes() []string {
	nodes := map[string]bool{}
	for _, m := range n.membership.Members() {
		nodes[m.Name] = true
	}
	for item := range n.ledger.Undecided().Kept() {
		nodes[item.Fate.OnlyOn()] = true
	}
	n.ledger.View(func(s *pb.State) {
		maps.DeleteFunc(nodes, func(name string, _ bool) bool { return s.GetNodes()[name].GetOrder() == pb.SetNode_REMOVE })
	})
	return slices.Collect(maps.Keys(nodes))
}

// connToRunning fails immediately for a node that is down, because deliveries may be paused.
func (n *Node) connToRunning(node string) (grpc.ClientConnInterface, error) {
	if m, known := n.membership.Member(node); !known || m.State != membership.Alive {
		return nil, errors.New("it is not running")
	}
	return n.connTo(node)
}

// beginBackup records the backup, and reports whether this node's ledger is current.
func (b *backend) beginBackup(ctx context.Context) (current bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, backupStepTimeout)
	defer cancel()
	n := b.node
	if err := n.peers.AwaitUpgrade(ctx); err != nil {
		return false, err
	}
	if n.credentials.Founds() { // a new cluster stores its CA a moment after its first election
		if _, err := n.credentials.AwaitAuthority(ctx); err != nil {
			return false, err
		}
	}
	if key, err := n.vault.Key(); key == nil && err != nil { // as on a witness
		return false, api.Unavailable("%v", err)
	}
	// Without a quorum the ledger cannot record the backup, but that is when a backup is needed
	// most. So continue if recording fails, unless the caller's credentials may have been
	// revoked in the meantime.
	err = b.recordBackup(ctx)
	if err != nil && api.PrincipalFrom(ctx) != nil {
		return false, api.Unavailable("the cluster did not record the backup: %v; without a quorum, create backups through the node's socket", err)
	}
	return err == nil, nil
}

// recordBackup retries, so that an election does not make the backup count as outdated.
func (b *backend) recordBackup(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, backupNoteTimeout)
	defer cancel()
	note := &pb.Note{Kind: ledger.NoteBackup, Text: "with all secrets, encrypted with a passphrase"}
	for {
		err := b.node.peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_Note{Note: note}})
		if err == nil || !pause.For(ctx, backupNoteRetry) {
			return err
		}
	}
}

// ledgerBackup returns everything in a backup except the messages.
func (b *backend) ledgerBackup(ctx context.Context) (*pb.Backup, error) {
	ctx, cancel := context.WithTimeout(ctx, backupStepTimeout)
	defer cancel()
	n, file := b.node, b.node.cfg.File
	data := &pb.Backup{
		// Take the time before the snapshot, so that items delivered during the snapshot count
		// as unknown.
		AtMs:    min(n.ledger.LastEntryAt().UnixMilli(), time.Now().UnixMilli()),
		Cluster: file.Cluster.Name, Profile: n.settings.Profile(), GossipKey: b.Admission.GossipKey(),
		Source: &pb.BackupSource{Tls: file.TLS.Enabled(), HttpTls: file.Listen.HTTPTLS, Settings: file.FileValues()},
	}
	servers, err := n.ledger.Servers()
	if err != nil {
		return nil, api.Unavailable("%v", err)
	}
	data.Voters = map[string]string{}
	for _, s := range servers {
		if s.Voter {
			data.Voters[s.Node] = s.Address
		}
	}
	if err := b.snapshotWithKey(ctx, data); err != nil {
		return nil, api.Unavailable("%v", err)
	}
	return data, nil
}

// snapshotWithKey fills in a snapshot and the key that decrypts its secrets. It fails if the key
// was created or rotated in the meantime, because such a backup could not be restored.
func (b *backend) snapshotWithKey(ctx context.Context, data *pb.Backup) error {
	encodedKey := func() (string, error) {
		key, err := b.node.vault.Key()
		if key == nil {
			return "", err
		}
		return key.Encode(), err
	}
	before, err := encodedKey()
	if err != nil {
		return err
	}
	if data.Snapshot, err = b.node.ledger.Snapshot(ctx); err != nil {
		return err
	}
	if data.Key, err = encodedKey(); err == nil && data.Key != before {
		err = errors.New("the key of the cluster's secrets changed during the backup; try again")
	}
	return err
}
