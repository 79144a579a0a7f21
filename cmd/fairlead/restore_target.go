package main

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"reflect"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// restoreTarget is the node that a backup is restored to.
type restoreTarget struct {
	setup  *nodeSetup
	backup backup
	// existing is the node file that was found, or nil. keep is true if it is used as it is.
	existing *config.Node
	keep     bool
	notes    []string
}

// planTarget decides whether to use, replace or refuse the node file, and sets the place's data
// directory. It changes nothing on disk.
func planTarget(p *nodeSetup, b backup) (*restoreTarget, error) {
	t := &restoreTarget{setup: p, backup: b}
	data, err := os.ReadFile(p.file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, &usageError{err}
	}
	if err == nil {
		if t.existing, err = config.ParseNode(p.file, data, config.Offline()); err != nil { // its files may be lost, too
			return nil, err
		}
		mismatch := t.mismatch()
		if t.keep = mismatch == ""; t.keep {
			p.dataDir = t.existing.Node.DataDir
			return t, nil
		}
		if !isDefaultNodeFile(t.existing) {
			return nil, &usageError{fmt.Errorf("%s: correct the file, or move it away so that restore writes a new one", mismatch)}
		}
		p.dataDir, p.socket = cmp.Or(p.dataDir, t.existing.Node.DataDir), cmp.Or(p.socket, t.existing.Listen.Socket)
		p.node = cmp.Or(p.node, t.existing.Node.Name)
	}
	if err := p.completeWithHost(); err != nil && !errors.Is(err, errDataDirInUse) { // prepare checks again, under the lock
		return nil, &usageError{err}
	}
	return t, nil
}

// mismatch explains why the existing node file does not match the backup's cluster, or returns "".
func (t *restoreTarget) mismatch() string {
	file, b := t.existing, t.backup
	switch {
	case file.Cluster.Name != b.GetCluster():
		return fmt.Sprintf("the backup is for cluster %s, but %s is for cluster %s", b.GetCluster(), t.setup.file, file.Cluster.Name)
	case !file.TLS.Enabled() && (b.ca != nil || b.GetSource().GetTls()):
		return fmt.Sprintf("the cluster used TLS, but %s has no tls section", t.setup.file)
	}
	return ""
}

// isDefaultNodeFile reports whether a node file can be replaced by a generated one without
// losing settings, as on a fresh package installation.
func isDefaultNodeFile(file *config.Node) bool {
	minimal, err := config.LoadNode("", config.WithOverrides(map[string]any{"node.name": file.Node.Name}))
	if err != nil {
		return false
	}
	minimal.Node.DataDir, minimal.Cluster.Name, minimal.Warnings = file.Node.DataDir, file.Cluster.Name, file.Warnings
	minimal.Listen.Socket, minimal.Listen.HTTPAccess = file.Listen.Socket, file.Listen.HTTPAccess
	minimal.Cluster.Standalone, minimal.Secrets.ConfineCommands = file.Cluster.Standalone, file.Secrets.ConfineCommands
	minimal.Listen.HTTPTLS = file.Listen.HTTPTLS
	return reflect.DeepEqual(minimal, file)
}

// checkOriginalStopped returns an error while the backup's cluster responds.
func (t *restoreTarget) checkOriginalStopped(ctx context.Context) error {
	var voters []ledger.Server
	recorded := t.backup.GetVoters()
	for _, node := range slices.Sorted(maps.Keys(recorded)) {
		voters = append(voters, ledger.Server{Node: node, Address: recorded[node], Voter: true})
	}
	if len(voters) == 0 && t.keep { // backups of 0.6.0 and earlier have no addresses
		for _, address := range slices.Concat(t.existing.Cluster.Founders, t.existing.Cluster.Join) {
			voters = append(voters, ledger.Server{Address: address, Voter: true})
		}
	}
	return checkVotersUnreachable(ctx, voters, "cluster "+t.backup.GetCluster()+" may still be running, so nothing was restored. "+
		"To test the backup, add --rehearsal. To replace the cluster, first stop Fairlead on all old and new machines")
}

// checkNoQueues keeps a rehearsal from taking over the queues of a node that has lost its ledger.
func (t *restoreTarget) checkNoQueues() error {
	storage := queueserver.StorageIn(t.setup.dataDir)
	streams, err := storage.Streams()
	if len(withoutInternal(streams)) > 0 {
		return &usageError{fmt.Errorf("%s already contains queues; restore a rehearsal into an empty data directory", storage)}
	}
	return err
}

// prepare writes the node file and credentials that are missing. The data directory is locked.
func (t *restoreTarget) prepare() (*config.Node, error) {
	if err := t.clearDataDir(); err != nil {
		return nil, err
	}
	write := t.writeNodeFile
	if t.keep {
		write = t.completeExisting
	}
	if err := write(); err != nil {
		return nil, err
	}
	if t.backup.GetSource() == nil && !t.keep {
		t.notes = append(t.notes, "This backup has no node file settings. If you used notify, sign_in or queue_server, set them with `fairlead cluster set`.")
	}
	return config.LoadNode(t.setup.file)
}

// completeExisting issues a certificate if the node file refers to one of the cluster's CA.
func (t *restoreTarget) completeExisting() error {
	file := t.existing
	if t.backup.GetSource().GetHttpTls() && !file.Listen.HTTPTLS {
		t.notes = append(t.notes, "The cluster served HTTPS, but this node file does not: set listen.http_tls: true.")
	}
	files := authority.FilesIn(file.Node.DataDir)
	if file.TLS.Cert != files.Node() || files.Exist() {
		return nil
	}
	credentials, err := t.credentials(file.Node.Name, file.CertificateHosts()...)
	if err != nil {
		return err
	}
	if err := files.Write(credentials); err != nil {
		return fmt.Errorf("write certificates and keys: %w", err)
	}
	return nil
}

func (t *restoreTarget) writeNodeFile() error {
	p, b := t.setup, t.backup
	if err := p.complete(); err != nil {
		return &usageError{err}
	}
	credentials, err := t.credentials(p.node, p.host)
	if err != nil {
		return err
	}
	made, err := p.write(nodeFileValues{
		Cluster: b.GetCluster(), Profile: cmp.Or(b.GetProfile(), "lan"),
		HTTPTLS:           b.GetSource().GetHttpTls() || t.existing != nil && t.existing.Listen.HTTPTLS,
		SingleQueueServer: b.hadSingleQueueServer(),
	}, credentials)
	if err == nil && made.Earlier != "" {
		t.notes = append(t.notes, "The previous node file was moved to "+made.Earlier+".")
	}
	if err == nil && len(made.Dropped) > 0 {
		t.notes = append(t.notes, describeDropped(made.Dropped))
	}
	return err
}

// credentials issues the node's certificate. A cluster that had no built-in CA gets one, so that
// a restore never reduces security.
func (t *restoreTarget) credentials(node string, hosts ...string) (authority.Credentials, error) {
	b := t.backup
	if b.ca == nil {
		t.notes = append(t.notes, "The backup has no certificate authority, so the cluster has a new one. Add other nodes with `fairlead cluster token create`.")
		return authority.NewCluster(b.GetCluster(), node, hosts)
	}
	cert, err := b.ca.Issue(node, hosts, time.Now())
	return authority.Credentials{
		CA: b.ca.PEM(), Node: cert, GossipKey: []byte(base64.StdEncoding.EncodeToString(b.GetGossipKey()) + "\n"),
	}, err
}
