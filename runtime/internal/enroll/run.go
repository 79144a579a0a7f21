package enroll

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/datadir"
)

// retryInterval is the delay between attempts.
const retryInterval = 500 * time.Millisecond

// Run returns once the node has credentials, or ctx is done. Meanwhile it answers other applicants
// on the cluster port, and calls waiting after each failed attempt. The caller must hold the data
// directory's lock.
func Run(ctx context.Context, file *config.Node, log *slog.Logger, waiting func(reason error)) error {
	files := authority.FilesIn(file.Node.DataDir)
	if files.Exist() {
		return nil
	}
	if err := checkNoLedger(file.Node.DataDir); err != nil {
		return err
	}
	secured, err := TLS(file.Cluster)
	if err != nil {
		return err
	}
	listener, err := tls.Listen("tcp", file.Listen.Cluster, secured)
	if err != nil {
		return fmt.Errorf("listen on %s (listen.cluster): %w", file.Listen.Cluster, err)
	}
	applicant := enrollment{file: file, files: files, secured: secured, log: log}.applicant()
	ctx, cancel := context.WithCancel(ctx)
	var server sync.WaitGroup
	defer server.Wait()
	defer cancel()
	defer listener.Close() // the node opens the same port next
	server.Go(func() {
		Serve(ctx, listener, func(context.Context, Request) Reply { return Reply{Status: applicant.Status()} })
	})
	for {
		err := applicant.Try(ctx)
		if err == nil || files.Exist() { // never claim to be empty after a write that failed late
			return err
		}
		waiting(err)
		if !pause.For(ctx, retryInterval) {
			return ctx.Err()
		}
	}
}

// checkNoLedger rejects a directory that has no credentials but may hold a cluster's data.
func checkNoLedger(dataDir string) error {
	_, err := os.Stat(filepath.Join(dataDir, "raft"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return fmt.Errorf("%w: %s has a ledger but no tls directory, so cluster.secret cannot be used; restore the previous node file or the tls directory, or empty the directory if you do not need its data", datadir.ErrUnusable, dataDir)
}

// enrollment connects an Applicant to the network and the disk.
type enrollment struct {
	file    *config.Node
	files   authority.Files
	secured *tls.Config
	log     *slog.Logger
	request Request // without its certificate
}

func (e enrollment) applicant() *Applicant {
	self := Status{
		Node:     e.file.Node.Name,
		Witness:  e.file.Node.Role == "witness",
		Process:  rand.Text(),
		Founders: slices.Sorted(slices.Values(e.file.Cluster.Founders)),
	}
	return &Applicant{Self: self, Ask: e.ask, Join: e.join, Create: e.create}
}

func (e enrollment) ask(ctx context.Context, address string) (Status, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	reply, err := call(ctx, e.secured, address, Request{})
	return reply.Status, err
}

func (e enrollment) join(ctx context.Context, address string) error {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	key, request, err := authority.NewRequest(e.file.Node.Name, e.file.CertificateHosts()...)
	if err != nil {
		return err
	}
	e.request.Certificate = string(request)
	reply, err := call(ctx, e.secured, address, e.request)
	if err != nil {
		return err
	}
	if reply.Admission == nil {
		return errors.New("it is no longer a member")
	}
	if err := e.files.Write(reply.Admission.Credentials(key)); err != nil {
		return fmt.Errorf("write certificates and keys: %w", err)
	}
	e.log.Info("admitted to the cluster", "by", reply.Status.Node)
	return nil
}

func (e enrollment) create() error {
	credentials, err := authority.NewCluster(e.file.Cluster.Name, e.file.Node.Name, e.file.CertificateHosts())
	if err != nil {
		return err
	}
	if err := e.files.Write(credentials); err != nil {
		return fmt.Errorf("write certificates and keys: %w", err)
	}
	e.log.Info("creating a new cluster, because every founder confirmed that it has none", "founders", e.file.Cluster.Founders)
	return nil
}
