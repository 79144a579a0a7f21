// Package credentials keeps a node's certificate, the cluster's authority and the keys of the
// gossip: it renews and rotates them, and refuses nodes that were removed.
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
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/durable"
	"github.com/fairlead-io/fairlead/internal/pause"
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

// Config has the parts of the node that the credentials are for.
type Config struct {
	Ledger     *ledger.Ledger
	Peers      *peers.Peers
	Membership *membership.Membership
	Transport  *transport.Transport
	Vault      *vault.Vault
	// Reports returns the reports of all nodes that answer.
	Reports func(context.Context) map[string]view.Report
	// Incarnation returns the node's present one; "" before the first.
	Incarnation func() string
}

// Credentials are the node's certificate and its peers' authority, as they were last read from
// the files of the tls section, and the keys of the gossip. Safe for concurrent use.
type Credentials struct {
	file  *config.Node
	files authority.Files // of the data directory
	log   *slog.Logger

	cfg     Config // once serving is true
	serving atomic.Bool
	// founding is the authority of the cluster that this node founds; nil: the node founds none.
	founding []byte

	current  atomic.Pointer[tls.Config] // nil: there is no TLS
	trusted  atomic.Pointer[[]byte]     // the authority's file
	read     [][]byte                   // the files' contents; used by one goroutine
	upToDate bool                       // see catchUp; used by the same goroutine
}

// Open reads the node's files.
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

// Serve begins to refuse removed nodes, as soon as the other parts of the node are open.
func (c *Credentials) Serve(cfg Config) {
	c.cfg = cfg
	c.serving.Store(true)
}

// Run renews and takes certificates, and gives the authority of a new cluster to its ledger, until
// ctx ends.
func (c *Credentials) Run(ctx context.Context) {
	var tasks sync.WaitGroup
	tasks.Go(func() { c.keepAuthority(ctx) })
	tasks.Go(func() { c.follow(ctx) })
	tasks.Go(func() { c.followRevocations(ctx) })
	tasks.Wait()
}

// Founds reports whether the node founds a cluster with an authority of its own.
func (c *Credentials) Founds() bool { return c.founding != nil }

// TLS returns the present configuration; nil: there is no TLS.
func (c *Credentials) TLS() *tls.Config { return c.current.Load() }

// CA is the authority's file as it is in use; nil without TLS.
func (c *Credentials) CA() []byte {
	if data := c.trusted.Load(); data != nil {
		return *data
	}
	return nil
}

// use takes what was read from the files.
func (c *Credentials) use(secured *tls.Config, read [][]byte) {
	c.read = read
	c.trusted.Store(&read[0])
	c.current.Store(secured)
}

func (c *Credentials) load() (*tls.Config, error) {
	return transport.LoadTLS(c.file.TLS.CA, c.file.TLS.Cert, c.file.TLS.Key)
}

// contents are those of all files; what cannot be read counts as empty, and load says why.
func (c *Credentials) contents() (parts [][]byte) {
	for _, path := range []string{c.file.TLS.CA, c.file.TLS.Cert, c.file.TLS.Key} {
		data, _ := os.ReadFile(path)
		parts = append(parts, data)
	}
	return parts
}

// leaf is the node's certificate; nil without TLS.
func (c *Credentials) leaf() *x509.Certificate {
	if secured := c.current.Load(); secured != nil {
		return secured.Certificates[0].Leaf
	}
	return nil
}

// lateBefore is how long before its end a certificate needs somebody's attention. Those that renew
// by themselves never come so near.
const lateBefore = 21 * 24 * time.Hour

// Expiry is the end of the node's certificate, and whether that is soon; nil without TLS.
func (c *Credentials) Expiry(now time.Time) (end *time.Time, late bool) {
	leaf := c.leaf()
	if leaf == nil {
		return nil, false
	}
	return &leaf.NotAfter, leaf.NotAfter.Sub(now) < lateBefore
}

// lookEvery is how often the files are examined.
const lookEvery = 5 * time.Second

// follow renews the node's certificate in time, if the cluster has an authority of its own, and
// takes files that have changed, whoever has written them.
func (c *Credentials) follow(ctx context.Context) {
	if c.current.Load() == nil {
		return
	}
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	changes, stop := c.cfg.Ledger.Changes()
	defer stop()
	var seen uint64 // the last change of the cluster's secrets
	changed := func() (at uint64) {
		c.cfg.Ledger.View(func(s *pb.State) { at = s.GetVault().GetChanged() })
		return at
	}
	told := ""
	for {
		err := c.followCluster()
		if err == nil {
			err = c.renew(time.Now())
		}
		if err == nil {
			err = c.takeFiles()
		}
		if err != nil && err.Error() != told {
			c.log.Warn("the node goes on with its certificate of before", "until", c.leaf().NotAfter, "error", err)
			told = err.Error()
		} else if err == nil {
			told = ""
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

// catchUp reports whether the replica has been up to date since the node started. Until the node
// has heard from a leader, the replica is as old as its latest snapshot, and may have keys from
// before a rotation. All other nodes refuse a node with such keys. The replica is up to date when
// it has the registration of this incarnation.
func (c *Credentials) catchUp() bool {
	if !c.upToDate {
		id := c.cfg.Incarnation()
		c.cfg.Ledger.View(func(s *pb.State) { c.upToDate = s.GetSessions()[id] != nil })
	}
	return c.upToDate
}

// takeFiles uses the files for new connections if they have changed.
func (c *Credentials) takeFiles() error {
	now := c.contents()
	if slices.EqualFunc(now, c.read, bytes.Equal) {
		return nil
	}
	secured, err := c.load()
	if err != nil {
		return err // perhaps a file is still being written
	}
	if err := c.cfg.Transport.SetTLS(secured); err != nil {
		return err
	}
	c.use(secured, now)
	c.log.Info("the node has taken its new certificate", "until", c.leaf().NotAfter)
	return nil
}

// renew writes a new certificate when a third of its time is left, or the cluster has another
// authority. Every member has the authority's key. Certificates that somebody else keeps are left
// alone.
func (c *Credentials) renew(now time.Time) error {
	leaf := c.leaf()
	if c.file.TLS.Cert != c.files.Node() {
		return nil
	}
	a, err := c.Authority()
	if err != nil || a == nil {
		return err
	}
	if same := a.Issued(leaf); same && !authority.Due(leaf, now) || !same && !c.catchUp() {
		return nil
	}
	data, err := a.Issue(c.file.Node.Name, hostOf(c.file.Listen.Cluster), now)
	if err != nil {
		return err
	}
	if err := durable.Replace(c.file.TLS.Cert, data); err != nil {
		return fmt.Errorf("renew the node's certificate: %w", err)
	}
	return nil
}

func hostOf(address string) string {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return address
	}
	return host
}

// HasAuthority reports whether the cluster has an authority of its own.
func (c *Credentials) HasAuthority() (has bool) {
	if c.serving.Load() {
		c.cfg.Ledger.View(func(s *pb.State) { has = s.GetVault().GetSecrets()[secrets.Authority] != nil })
	}
	return has
}

// Authority opens the cluster's own; nil: it has none.
func (c *Credentials) Authority() (*authority.Authority, error) {
	if !c.HasAuthority() {
		return nil, nil //nolint:nilnil // as the comment says
	}
	data, err := c.cfg.Vault.Open(secrets.Authority)
	if err != nil {
		return nil, err
	}
	return authority.Parse([]byte(data))
}

// authorityWithin bounds the wait for the authority of a new cluster.
const authorityWithin = 5 * time.Second

// AwaitAuthority opens the cluster's authority, which a new cluster has after a moment.
func (c *Credentials) AwaitAuthority(ctx context.Context) (a *authority.Authority, err error) {
	ctx, cancel := context.WithTimeout(ctx, authorityWithin)
	defer cancel()
	foreign := false // the certificates come from another authority
	late := c.cfg.Peers.Await(ctx, func() bool {
		a, err = c.Authority()
		foreign = a == nil && err == nil && c.founding == nil && c.cfg.Ledger.Leader() != ""
		return a != nil || foreign
	})
	switch {
	case foreign:
		return nil, api.Conflict("the certificates of this cluster do not come from `fairlead cluster init`: give the new node one of your authority, and the gossip key, by hand")
	case late != nil:
		if err == nil {
			err = errors.New("the cluster is being made")
		}
		return nil, api.Unavailable("%v; try again in a moment", err)
	}
	return a, nil
}

// Refuse is why a peer's certificate is not accepted although its authority is the right one: its
// node was removed after it was issued.
func (c *Credentials) Refuse(cert *x509.Certificate) error {
	if !c.serving.Load() {
		return nil // the ledger is being opened
	}
	var until int64
	c.cfg.Ledger.View(func(s *pb.State) { until = s.GetRevokedMs()[cert.Subject.CommonName] })
	if until == 0 || authority.IssuedAt(cert).UnixMilli() > until {
		return nil
	}
	return fmt.Errorf("the certificate of %s was revoked when the node was removed; `fairlead cluster token` admits it again", cert.Subject.CommonName)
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

// keepAgain is the pause between two attempts to give the authority to the ledger.
const keepAgain = 200 * time.Millisecond

// keepAuthority gives the authority of a new cluster to its ledger, and then removes the key from
// this node's disk.
func (c *Credentials) keepAuthority(ctx context.Context) {
	if c.founding == nil {
		return
	}
	for {
		err := c.cfg.Vault.SetSecret(ctx, secrets.Authority, string(c.founding))
		if err == nil {
			if err = c.files.Founded(); err != nil {
				c.log.Error("the authority's key is left on the disk: remove it", "error", err)
			}
			return
		}
		c.log.Debug("the cluster does not keep its authority yet", "error", err)
		if !pause.For(ctx, keepAgain) {
			return
		}
	}
}
