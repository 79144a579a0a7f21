// Package admission manages API tokens and client certificates, and admits nodes that ask to
// join the cluster.
package admission

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/x509"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/node/credentials"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
)

var _ api.TokenStore = (*Admission)(nil)

// Config configures a node's Admission.
type Config struct {
	File        *config.Node
	Ledger      *ledger.Ledger
	Deployed    *deployed.Cache
	Peers       *peers.Peers
	Membership  *membership.Membership
	Credentials *credentials.Credentials
	// Profile returns the name of the cluster's profile.
	Profile func() string
	Log     *slog.Logger
}

// Admission manages the cluster's tokens and joins from one node. Safe for concurrent use.
type Admission struct {
	cfg       Config
	usedUntil sync.Map // until when each token counts as in use, as a time.Time by name
}

// New returns an Admission.
func New(cfg Config) *Admission { return &Admission{cfg: cfg} }

// tokenPrefix lets secret scanners find tokens that have leaked into a repository.
const tokenPrefix = "fairlead_"

// Tokens implements api.TokenStore.
func (a *Admission) Tokens(context.Context) ([]api.Token, error) {
	list := []api.Token{}
	a.cfg.Ledger.View(func(s *pb.State) {
		for _, name := range slices.Sorted(maps.Keys(s.GetTokens())) {
			list = append(list, *tokenOf(name, s.GetTokens()[name]))
		}
	})
	return list, nil
}

func tokenOf(name string, t *pb.Token) *api.Token {
	out := &api.Token{
		Name: name, Role: t.GetRole(), Scope: api.Scope{Hosts: api.List(t.GetHosts()), Groups: t.GetGroups(), Locations: t.GetLocations()},
		Made: time.UnixMilli(t.GetMadeAtMs()).UTC(), Certificate: t.GetCertificate(), Queues: t.GetQueues(), Applications: t.GetApplications(),
	}
	if ms := t.GetExpiresAtMs(); ms != 0 {
		at := time.UnixMilli(ms).UTC()
		out.Expires = &at
	}
	return out
}

// MakeToken implements api.TokenStore.
func (a *Admission) MakeToken(ctx context.Context, name string, r api.TokenRequest) (*api.NewToken, error) {
	if r.CertificateRequest != "" && !a.cfg.File.Listen.HTTPTLS {
		return nil, api.Conflict("client certificates require https: set listen.http_tls: true in the node files, add a tls section if there is none, and restart the nodes")
	}
	if err := a.checkScope(r); err != nil {
		return nil, err
	}
	if err := a.checkQueues(r.Queues); err != nil {
		return nil, err
	}
	now := time.Now().Truncate(time.Second) // certificate times have one-second resolution
	t := &pb.Token{Role: r.Role, Hosts: r.Hosts, Groups: r.Groups, Locations: r.Locations, Queues: r.Queues, Applications: r.Applications, MadeAtMs: now.UnixMilli()}
	if r.ValidForMS > 0 {
		t.ExpiresAtMs = t.MadeAtMs + r.ValidForMS
	}
	created := &api.NewToken{Warnings: a.unknownApplications(r.Applications)}
	var hash [sha256.Size]byte
	if r.CertificateRequest == "" {
		created.Secret = tokenPrefix + rand.Text()
		hash = sha256.Sum256([]byte(created.Secret)) // 128 random bits cannot be guessed, so a slow hash would add nothing
	} else {
		client := authority.Client{Cluster: a.cfg.File.Cluster.Name, Name: name, From: now, Until: time.UnixMilli(t.ExpiresAtMs)}
		cert, err := client.Issue([]byte(r.CertificateRequest))
		if err != nil {
			return nil, api.BadRequest("%v", err)
		}
		hash, t.Certificate = sha256.Sum256(cert.Raw), true
		created.PEM = string(authority.EncodeCertificate(cert)) + string(a.cfg.Credentials.CA())
	}
	t.Sha256 = hash[:]
	if err := a.setToken(ctx, &pb.SetToken{Name: name, Token: t}); err != nil {
		return nil, err
	}
	created.Token = *tokenOf(name, t)
	return created, nil
}

// RemoveToken implements api.TokenStore.
func (a *Admission) RemoveToken(ctx context.Context, name string) error {
	return a.setToken(ctx, &pb.SetToken{Name: name})
}

func (a *Admission) setToken(ctx context.Context, c *pb.SetToken) error {
	err := a.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_SetToken{SetToken: c}})
	switch {
	case err == nil:
		return nil
	case errors.Is(err, ledger.ErrUnknown):
		return api.NotFound("the cluster has no token %q", c.GetName())
	case errors.Is(err, ledger.ErrIllegal) && a.hasToken(c.GetName()):
		return api.Conflict("token %s already exists; choose another name, or run `fairlead token revoke %s` first", c.GetName(), c.GetName())
	case errors.Is(err, ledger.ErrIllegal):
		return api.Conflict("token %s: %v; find expired or unused tokens with `fairlead token list`, and revoke them with `fairlead token revoke NAME`", c.GetName(), err)
	}
	return api.Unavailable("cannot commit token %s: %v", c.GetName(), err)
}

func (a *Admission) hasToken(name string) (has bool) {
	a.cfg.Ledger.View(func(s *pb.State) { has = s.GetTokens()[name] != nil })
	return has
}

// checkScope rejects hosts, groups and locations that are not deployed. Otherwise a misspelled
// name would go unnoticed until the token is needed. Before the first deployment, any name is
// accepted.
func (a *Admission) checkScope(r api.TokenRequest) error {
	var d *config.Deployment
	a.cfg.Deployed.View(func(s *pb.State) { d = a.cfg.Deployed.Of(s) })
	if d == nil {
		return nil
	}
	groups := map[string]bool{}
	for host := range d.Hosts {
		groups[d.GroupOf(host)] = true
	}
	for _, part := range []struct {
		kind         string
		named, known []string
	}{
		{"host", r.Hosts, slices.Sorted(maps.Keys(d.Hosts))},
		{"group", r.Groups, slices.Sorted(maps.Keys(groups))},
		{"location", r.Locations, slices.Sorted(maps.Keys(d.ReceiveLocations))},
	} {
		for _, name := range part.named {
			if !slices.Contains(part.known, name) {
				return api.BadRequest("the deployment has no %s %q; check the name with `fairlead status`, or deploy it first", part.kind, name)
			}
		}
	}
	return nil
}

// unknownApplications returns a warning for each right in an application that is not deployed. The name
// may be misspelled, but a team also needs its token for the first deployment.
func (a *Admission) unknownApplications(rights []string) (warnings []string) {
	a.cfg.Ledger.View(func(s *pb.State) {
		for _, right := range rights {
			name, _, _ := appname.ParseRight(right) // the API has validated it
			if d := ledger.Current(s, name); d == nil || d.GetRemoved() {
				warnings = append(warnings, "Application "+name+" is not deployed. If the name is misspelled, revoke this token and create another")
			}
		}
	})
	return warnings
}

// TokenOf implements api.TokenStore.
func (a *Admission) TokenOf(secret string) *api.Token {
	return a.TokenWithHash(sha256.Sum256([]byte(secret)))
}

// TokenWithHash is like TokenOf for the SHA-256 of a secret. The hash must not come from a client.
func (a *Admission) TokenWithHash(hash [sha256.Size]byte) *api.Token { return a.tokenWith(hash, false) }

// CertificateOf implements api.TokenStore.
func (a *Admission) CertificateOf(cert *x509.Certificate) *api.Token {
	return a.tokenWith(sha256.Sum256(cert.Raw), true)
}

// tokenWith finds the valid token for a secret or a certificate. A certificate is public, so it must
// never be accepted as a secret.
func (a *Admission) tokenWith(hash [sha256.Size]byte, certificate bool) (found *api.Token) {
	a.cfg.Ledger.View(func(s *pb.State) {
		for name, t := range s.GetTokens() {
			if t.GetCertificate() == certificate && subtle.ConstantTimeCompare(t.GetSha256(), hash[:]) == 1 {
				found = tokenOf(name, t)
			}
		}
	})
	if found == nil {
		return nil
	}
	now := time.Now()
	a.noteUse(found, now)
	if found.Expires != nil && !now.Before(*found.Expires) {
		return nil
	}
	return found
}
