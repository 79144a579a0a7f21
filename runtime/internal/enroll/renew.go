package enroll

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/nodecerts"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

// Renew replaces a certificate from the built-in CA that expired while the node was stopped, and
// leaves the node's data alone. A member issues its own. With cluster.secret, other nodes ask the
// founders. The caller must hold the data directory's lock.
//
// If neither works, the node starts anyway, so that its status explains the remedy. Only a node
// that depends on the founders waits for them, until ctx is done.
func Renew(ctx context.Context, file *config.Node, log *slog.Logger, waiting func(reason error)) error {
	files := authority.FilesIn(file.Node.DataDir)
	if file.TLS.Cert != files.Node() || !nodecerts.HasExpired(file.TLS, time.Now()) {
		return nil
	}
	e := enrollment{file: file, files: files, log: log}
	err := e.renewFromLedger()
	if err != nil && file.Cluster.Secret != "" {
		err = e.renewFromFounders(ctx, waiting)
	}
	if err != nil {
		log.Warn("cannot renew the node's expired certificate; see `fairlead status`", "error", err)
	} else {
		log.Info("renewed the node's expired certificate")
	}
	return ctx.Err()
}

// renewFromLedger issues a certificate with the CA on this node's disk. A running node could not:
// it applies the entries after its last snapshot only once a leader accepts its certificate.
func (e enrollment) renewFromLedger() error {
	node := e.file.Node
	vault, err := ledger.InspectVault(node.Name, node.DataDir)
	if err != nil {
		return err
	}
	share := vault.GetShares()[node.Name]
	if share == nil {
		return errors.New("this node has no key for the cluster's CA")
	}
	identity, err := secrets.OpenIdentity(node.DataDir, e.file.Secrets.Passphrase.Reveal())
	if err != nil {
		return err
	}
	key, err := identity.OpenKey(share.GetKey())
	if err != nil {
		return err
	}
	text, err := key.Open(secrets.Authority, vault.GetSecrets()[secrets.Authority].GetSealed())
	if err != nil {
		return err
	}
	issuer, err := authority.Parse([]byte(text))
	if err != nil {
		return err
	}
	if trusted, _ := os.ReadFile(e.files.CA()); !issuer.Pin().In(trusted) {
		return errors.New("the CA in this node's ledger is not in tls.ca")
	}
	renewed, err := issuer.Issue(node.Name, e.file.CertificateHosts(), time.Now())
	if err != nil {
		return err
	}
	if time.Now().After(authority.Certificates(renewed)[0].NotAfter) {
		return errors.New("the cluster's CA has expired")
	}
	return e.files.Write(authority.Credentials{Node: renewed})
}

func (e enrollment) renewFromFounders(ctx context.Context, waiting func(reason error)) (err error) {
	if e.secured, err = TLS(e.file.Cluster); err != nil {
		return err
	}
	e.request.Renewal = true
	hasLedger := checkNoLedger(e.file.Node.DataDir) != nil
	if hasLedger {
		trusted, _ := os.ReadFile(e.files.CA()) // Renew has just read it
		e.request.LedgerCA = string(trusted)
	}
	// A member with a ledger must be able to start alone, to replace an expired CA.
	startsAlone := hasLedger && e.file.Node.Role != "witness"
	applicant := e.applicant()
	applicant.Create = func() error { return errors.New("no founder belongs to a cluster") }
	for {
		err := applicant.Try(ctx)
		if err == nil || startsAlone {
			return err
		}
		waiting(err)
		if !pause.For(ctx, retryInterval) {
			return ctx.Err()
		}
	}
}
