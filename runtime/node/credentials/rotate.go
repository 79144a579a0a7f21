package credentials

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/authority"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/secrets"
	"github.com/fairlead-io/fairlead/runtime/view"
)

// wantedFiles are the credentials that every node should have. They are stored as a cluster
// secret from the first key rotation on.
type wantedFiles struct {
	// Trusted holds the trusted CA certificates, in PEM.
	Trusted []byte `json:"trusted"`
	// Gossip holds the gossip keys. The first is used for encryption.
	Gossip [][]byte `json:"gossip"`
}

func hashOf(parts ...[]byte) string {
	sum := sha256.Sum256(bytes.Join(parts, []byte{0}))
	return hex.EncodeToString(sum[:16])
}

// wanted returns the stored credentials, or nil if the keys were never rotated.
func (c *Credentials) wanted() (*wantedFiles, error) {
	has := false
	c.cfg.Ledger.View(func(s *pb.State) { has = s.GetVault().GetSecrets()[secrets.Credentials] != nil })
	if !has {
		return nil, nil //nolint:nilnil // documented above
	}
	text, err := c.cfg.Vault.Open(secrets.Credentials)
	if err != nil {
		return nil, err
	}
	var w wantedFiles
	if err := json.Unmarshal([]byte(text), &w); err != nil { // do not wrap err, which may quote a key
		return nil, errors.New("the credentials stored in the cluster are damaged")
	}
	return &w, nil
}

// followCluster updates this node's files and gossip keys from the cluster's stored credentials.
// Files from an external CA are left alone.
func (c *Credentials) followCluster() error {
	if c.file.TLS.CA != c.files.CA() || !c.catchUp() {
		return nil
	}
	w, err := c.wanted()
	if err != nil || w == nil {
		return err
	}
	if !bytes.Equal(c.CA(), w.Trusted) {
		if err := durable.Replace(c.files.CA(), w.Trusted); err != nil {
			return err
		}
	}
	if keys := c.cfg.Membership.Keys(); len(w.Gossip) > 0 && hashOf(keys...) != hashOf(w.Gossip...) {
		if err := c.cfg.Membership.SetKeys(w.Gossip); err != nil {
			return err
		}
		if !bytes.Equal(keys[0], w.Gossip[0]) {
			return durable.Replace(c.files.GossipKey(), []byte(base64.StdEncoding.EncodeToString(w.Gossip[0])+"\n"))
		}
	}
	return nil
}

// InUse returns hashes of the current credentials.
func (c *Credentials) InUse() view.Credentials {
	var u view.Credentials
	if secured := c.current.Load(); secured != nil {
		u.Trusted = hashOf(c.CA())
		if chain := secured.Certificates[0].Certificate; len(chain) > 1 {
			u.Issuer = hashOf(chain[len(chain)-1])
		}
	}
	u.Gossip = hashOf(c.cfg.Membership.Keys()...)
	return u
}

const (
	// rotationStep is how long to wait for all nodes to complete one step.
	rotationStep = 40 * time.Second
	rotationPoll = 250 * time.Millisecond
	// reachWithin is how long a busy node may take to respond before a step starts.
	reachWithin = 5 * time.Second
)

// RotateCredentials implements api.Admitter. All nodes complete each step before the next one
// starts, so every node always accepts the credentials of every other. It is safe to retry after
// a failure.
func (c *Credentials) RotateCredentials(ctx context.Context) error {
	old, err := c.awaitAuthority(ctx, "replace your own CA and certificates in the files of each node's tls section, and cluster.gossip_key while all nodes are stopped; see docs/security.md")
	if err != nil {
		return err
	}
	next, err := authority.New(c.file.Cluster.Name, time.Now())
	if err != nil {
		return err
	}
	encoded, err := next.Encode()
	if err != nil {
		return err
	}
	key := make([]byte, 32)
	_, _ = rand.Read(key) // never fails
	before := c.cfg.Membership.Keys()
	if len(before) == 0 {
		return api.Conflict("gossip is not encrypted on this node: set cluster.gossip_key in every node file first")
	}
	both := append(old.PEM(), next.PEM()...)
	if err := c.distribute(ctx, wantedFiles{both, [][]byte{before[0], key}}, old); err != nil {
		return err
	}
	if err := c.cfg.Vault.SetSecret(ctx, secrets.Authority, string(encoded)); err != nil {
		return err
	}
	if err := c.distribute(ctx, wantedFiles{both, [][]byte{key, before[0]}}, next); err != nil {
		return err
	}
	return c.distribute(ctx, wantedFiles{next.PEM(), [][]byte{key}}, next)
}

// distribute returns once every node has the credentials and a certificate from the issuer.
func (c *Credentials) distribute(ctx context.Context, w wantedFiles, issuer *authority.Authority) error {
	text, err := json.Marshal(w)
	if err != nil {
		return err
	}
	if missing := c.await(ctx, reachWithin, nil); len(missing) > 0 {
		return api.Conflict("cannot reach %s: start it, or remove it with `fairlead node remove`, then run the command again", strings.Join(missing, ", "))
	}
	if err := c.cfg.Vault.SetSecret(ctx, secrets.Credentials, string(text)); err != nil {
		return err
	}
	want := view.Credentials{Trusted: hashOf(w.Trusted), Gossip: hashOf(w.Gossip...), Issuer: hashOf(authority.Certificates(issuer.PEM())[0].Raw)}
	if missing := c.await(ctx, rotationStep, &want); len(missing) > 0 {
		return api.Unavailable("%s has not loaded the new credentials yet; it is safe to run the command again", strings.Join(missing, ", "))
	}
	return nil
}

// await waits up to limit for all nodes to have the credentials, and returns those that do not.
func (c *Credentials) await(ctx context.Context, limit time.Duration, want *view.Credentials) []string {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		missing, err := c.lagging(ctx, want)
		if err != nil {
			missing = []string{err.Error()}
		}
		if len(missing) == 0 || !pause.For(ctx, rotationPoll) {
			return missing
		}
	}
}

// lagging returns the ledger's servers that do not respond or do not have the wanted credentials.
func (c *Credentials) lagging(ctx context.Context, want *view.Credentials) (names []string, err error) {
	servers, err := c.cfg.Ledger.Servers()
	if err != nil {
		return nil, err
	}
	all := c.cfg.Reports(ctx)
	for _, s := range servers {
		if own, answers := all[s.Node]; !answers || want != nil && own.Credentials != *want {
			names = append(names, s.Node)
		}
	}
	slices.Sort(names)
	return names, nil
}
