// Package credentials manages a node's certificate, the cluster's CA and the gossip keys. It
// renews and rotates them, and rejects nodes that were removed.
package credentials

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/nodecerts"
	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
	"github.com/fairlead-io/fairlead/runtime/node/vault"
	"github.com/fairlead-io/fairlead/runtime/secrets"
	"github.com/fairlead-io/fairlead/runtime/transport"
	"github.com/fairlead-io/fairlead/runtime/view"
)

// Config holds the components that Credentials depends on.
type Config struct {
	Ledger     *ledger.Ledger
	Peers      *peers.Peers
	Membership *membership.Membership
	Transport  *transport.Transport
	Vault      *vault.Vault
	// Reports returns the reports of all nodes that respond.
	Reports func(context.Context) map[string]view.Report
	// Incarnation returns the node's current incarnation, or "" before the first.
	Incarnation func() string
}

// Credentials holds the node's certificate and trusted CAs, as last read from the files in the
// tls section, and the gossip keys. Safe for concurrent use.
type Credentials struct {
	file  *config.Node
	files authority.Files // in the data directory
	log   *slog.Logger

	cfg     Config // valid once serving is true
	serving atomic.Bool
	// founding is the CA of the cluster that this node bootstraps, or nil.
	founding []byte

	current  atomic.Pointer[tls.Config]      // nil without TLS
	trusted  atomic.Pointer[[]byte]          // contents of the CA file
	chain    atomic.Pointer[nodecerts.Chain] // of current
	read     [][]byte                        // the files' contents; used by one goroutine
	upToDate bool                            // see catchUp; used by the same goroutine
}

// Open reads the node's certificate files.
func Open(file *config.Node, log *slog.Logger) (*Credentials, error) {
	c := &Credentials{file: file, files: authority.FilesIn(file.Node.DataDir), log: log}
	if file.TLS.Enabled() {
		read := c.contents()
		secured, err := c.load()
		if err != nil {
			return nil, err
		}
		c.use(secured, read)
	}
	var err error
	c.founding, err = c.files.Founding()
	return c, err
}

// Serve starts rejecting removed nodes. Call it once the node's other components are open.
func (c *Credentials) Serve(cfg Config) {
	c.cfg = cfg
	c.serving.Store(true)
}

// Run renews and reloads certificates, and stores a new cluster's CA in the ledger, until ctx is
// done.
func (c *Credentials) Run(ctx context.Context) {
	var tasks sync.WaitGroup
	tasks.Go(func() { c.storeAuthority(ctx) })
	tasks.Go(func() { c.follow(ctx) })
	tasks.Go(func() { c.followRevocations(ctx) })
	tasks.Wait()
}

// Founds reports whether the node bootstraps a cluster with a built-in CA.
func (c *Credentials) Founds() bool { return c.founding != nil }

// TLS returns the current TLS configuration, or nil without TLS.
func (c *Credentials) TLS() *tls.Config { return c.current.Load() }

// CA returns the contents of the CA file in use, or nil without TLS.
func (c *Credentials) CA() []byte {
	if data := c.trusted.Load(); data != nil {
		return *data
	}
	return nil
}

// use installs a configuration and the file contents that it was loaded from.
func (c *Credentials) use(secured *tls.Config, read [][]byte) {
	c.read = read
	c.trusted.Store(&read[0])
	c.current.Store(secured)
	c.chain.Store(new(nodecerts.OfNode(secured, read[0])))
}

func (c *Credentials) load() (*tls.Config, error) {
	return transport.LoadTLS(c.file.TLS.CA, c.file.TLS.Cert, c.file.TLS.Key)
}

// contents reads all certificate files. An unreadable file counts as empty; load reports the error.
func (c *Credentials) contents() (parts [][]byte) {
	for _, path := range []string{c.file.TLS.CA, c.file.TLS.Cert, c.file.TLS.Key} {
		data, _ := os.ReadFile(path)
		parts = append(parts, data)
	}
	return parts
}

// leaf returns the node's certificate, or nil without TLS.
func (c *Credentials) leaf() *x509.Certificate {
	if secured := c.current.Load(); secured != nil {
		return secured.Certificates[0].Leaf
	}
	return nil
}

// Chain returns the node's certificate and its CAs, or nil without TLS.
func (c *Credentials) Chain() nodecerts.Chain {
	if chain := c.chain.Load(); chain != nil {
		return *chain
	}
	return nil
}

// Expiry returns when the node's certificate or one of its CAs expires, and whether one of them is
// due for renewal. end is nil without TLS.
func (c *Credentials) Expiry(now time.Time) (end *time.Time, late bool) {
	chain := c.Chain()
	if chain == nil {
		return nil, false
	}
	return new(chain[0].End), chain.MostUrgent(now).Due(now)
}

// checkEvery is how often the files are checked.
const checkEvery = 5 * time.Second

// follow renews the node's certificate in time if the cluster has a built-in CA, and reloads the
// files whenever they change.
func (c *Credentials) follow(ctx context.Context) {
	if c.current.Load() == nil {
		return
	}
	tick := time.NewTicker(checkEvery)
	defer tick.Stop()
	changes, stop := c.cfg.Ledger.Changes()
	defer stop()
	var seen uint64 // the last change of the cluster's secrets
	changed := func() (at uint64) {
		c.cfg.Ledger.View(func(s *pb.State) { at = s.GetVault().GetChanged() })
		return at
	}
	lastError := ""
	for {
		err := c.followCluster()
		if err == nil {
			err = c.renew(time.Now())
		}
		if err == nil {
			err = c.reloadFiles()
		}
		if err != nil && err.Error() != lastError {
			c.log.Warn("cannot update the node's certificate; keeping the current one", "until", c.leaf().NotAfter, "error", err)
			lastError = err.Error()
		} else if err == nil {
			lastError = ""
		}
		for now := seen; now == seen; {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
				now++
			case <-changes:
				now = changed()
			}
		}
		seen = changed()
	}
}

// catchUp reports whether the replica has caught up since the node started, which is the case
// once it contains this incarnation's registration. Until the node hears from a leader, the
// replica may hold keys from before a rotation that happened while it was down. All other
// nodes would reject a node that used those keys.
func (c *Credentials) catchUp() bool {
	if !c.upToDate {
		id := c.cfg.Incarnation()
		c.cfg.Ledger.View(func(s *pb.State) { c.upToDate = s.GetSessions()[id] != nil })
	}
	return c.upToDate
}

// reloadFiles loads the files for new connections if they have changed.
func (c *Credentials) reloadFiles() error {
	now := c.contents()
	if slices.EqualFunc(now, c.read, bytes.Equal) {
		return nil
	}
	secured, err := c.load()
	if err != nil {
		return err // a file may still be partially written
	}
	if err := c.cfg.Transport.SetTLS(secured); err != nil {
		return err
	}
	c.use(secured, now)
	c.log.Info("loaded the node's new certificate", "until", c.leaf().NotAfter)
	return nil
}

// renew writes a new certificate when a third of its lifetime remains, when the cluster's CA has
// changed, or when the certificate lacks a current address. Every member has the CA's key.
// Externally managed certificates are left alone.
func (c *Credentials) renew(now time.Time) error {
	leaf := c.leaf()
	if c.file.TLS.Cert != c.files.Node() {
		return nil
	}
	a, err := c.Authority()
	if err != nil || a == nil {
		return err
	}
	hosts := c.file.CertificateHosts()
	same := a.Issued(leaf)
	outdated := !same || !authority.HasNames(leaf, c.file.Node.Name, hosts)
	due := authority.Due(leaf, now) && !c.Chain()[0].IsBuiltInCA() // no certificate outlasts its CA
	if needed := same && due || outdated && c.catchUp(); !needed {
		return nil
	}
	data, err := a.Issue(c.file.Node.Name, hosts, now)
	if err != nil {
		return err
	}
	if err := durable.Replace(c.file.TLS.Cert, data); err != nil {
		return fmt.Errorf("renew the node's certificate: %w", err)
	}
	return nil
}

// HasAuthority reports whether the cluster has a built-in CA.
func (c *Credentials) HasAuthority() (has bool) {
	if c.serving.Load() {
		c.cfg.Ledger.View(func(s *pb.State) { has = s.GetVault().GetSecrets()[secrets.Authority] != nil })
	}
	return has
}

// Authority returns the cluster's built-in CA, or nil if it has none.
func (c *Credentials) Authority() (*authority.Authority, error) {
	if !c.HasAuthority() {
		return nil, nil //nolint:nilnil // documented above
	}
	data, err := c.cfg.Vault.Open(secrets.Authority)
	if err != nil {
		return nil, err
	}
	return authority.Parse([]byte(data))
}

// authorityWithin is how long to wait for a new cluster's CA.
const authorityWithin = 5 * time.Second

// AwaitAuthority returns the cluster's built-in CA. In a new cluster, it waits until the CA is
// stored.
func (c *Credentials) AwaitAuthority(ctx context.Context) (*authority.Authority, error) {
	return c.awaitAuthority(ctx, "manually give the new node a certificate from your own CA, and the gossip key")
}

// awaitAuthority puts the remedy in its error if the cluster has no built-in CA.
func (c *Credentials) awaitAuthority(ctx context.Context, remedy string) (a *authority.Authority, err error) {
	ctx, cancel := context.WithTimeout(ctx, authorityWithin)
	defer cancel()
	foreign := false // the certificates come from an external CA
	late := c.cfg.Peers.Await(ctx, func() bool {
		a, err = c.Authority()
		foreign = a == nil && err == nil && c.founding == nil && c.cfg.Ledger.Leader() != ""
		return a != nil || foreign
	})
	switch {
	case foreign:
		return nil, api.Conflict("this cluster's certificates were not created by `fairlead cluster init`: %s", remedy)
	case late != nil:
		if err == nil {
			err = errors.New("the cluster is still being created")
		}
		return nil, api.Unavailable("%v; try again in a moment", err)
	}
	return a, nil
}

// Refuse returns an error for a peer certificate that has a trusted CA but is revoked, because
// its node was removed and has not been admitted with this certificate since.
func (c *Credentials) Refuse(cert *x509.Certificate) error {
	if !c.serving.Load() {
		return nil // the ledger is being opened
	}
	r := revocation{node: cert.Subject.CommonName}
	c.cfg.Ledger.View(func(s *pb.State) {
		r.untilMs = s.GetRevokedMs()[r.node]
		r.removed = s.GetNodes()[r.node].GetOrder() == pb.SetNode_REMOVE
	})
	if !r.covers(authority.IssuedAt(cert), c.cfg.Ledger.Leader()) {
		return nil
	}
	return fmt.Errorf("the certificate of %s was revoked when the node was removed; to let it rejoin, run `fairlead cluster token create`", cert.Subject.CommonName)
}

// followRevocations closes the connections of a node as soon as this replica learns of its removal.
func (c *Credentials) followRevocations(ctx context.Context) {
	changes, stop := c.cfg.Ledger.Changes()
	defer stop()
	var seen map[string]int64
	for {
		c.cfg.Ledger.View(func(s *pb.State) {
			if !maps.Equal(seen, s.GetRevokedMs()) {
				seen = maps.Clone(s.GetRevokedMs())
				c.cfg.Transport.Recheck()
			}
		})
		select {
		case <-ctx.Done():
			return
		case <-changes:
		}
	}
}

// storeRetry is the delay between attempts to store the CA in the ledger.
const storeRetry = 200 * time.Millisecond

// storeAuthority stores a new cluster's CA in the ledger, and then deletes its key from this
// node's disk.
func (c *Credentials) storeAuthority(ctx context.Context) {
	if c.founding == nil {
		return
	}
	for {
		err := c.cfg.Vault.SetSecret(ctx, secrets.Authority, string(c.founding))
		if err == nil {
			if err = c.files.Founded(); err != nil {
				c.log.Error("cannot delete the CA key from disk; delete it manually", "error", err)
			}
			return
		}
		c.log.Debug("cannot store the CA in the ledger yet", "error", err)
		if !pause.For(ctx, storeRetry) {
			return
		}
	}
}
