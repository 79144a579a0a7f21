// Package partnercerts tracks the expiring certificates that an endpoint's partners present in TLS
// handshakes. The SDK gives each endpoint a [Tracker], which all of its connections share.
package partnercerts

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/expiry"
)

const (
	// shortLived is the lifetime up to which a partner is assumed to renew automatically. Such
	// renewals can come late in every cycle.
	shortLived = 10 * 24 * time.Hour

	maxPartners = 100
	maxNamed    = 3
)

// Tracker is safe for concurrent use. The zero value is ready to use.
type Tracker struct {
	mu       sync.Mutex
	expiring map[string]sighting // by partner
}

// sighting is a certificate, and the last time that a partner connected with it.
type sighting struct {
	cert *x509.Certificate
	at   time.Time
}

type trackerKey struct{}

// WithTracker returns a context with a new tracker.
func WithTracker(ctx context.Context) context.Context {
	return context.WithValue(ctx, trackerKey{}, &Tracker{})
}

// From returns the context's tracker, or a new one outside an endpoint.
func From(ctx context.Context) *Tracker {
	if t, ok := ctx.Value(trackerKey{}).(*Tracker); ok {
		return t
	}
	return &Tracker{}
}

// Record replaces what is known about a partner with the accepted chains of a handshake. They are
// judged only now, because the partner may renew while a connection is open or the endpoint is idle.
func (t *Tracker) Record(partner string, chains [][]*x509.Certificate, now time.Time) {
	c := limiting(chains)
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.expiring, partner)
	if c == nil || c.NotAfter.Sub(c.NotBefore) <= shortLived || !expiry.Of(c).Due(now) {
		return
	}
	if t.expiring == nil {
		t.expiring = map[string]sighting{}
	}
	if len(t.expiring) < maxPartners {
		t.expiring[partner] = sighting{c, now}
	}
}

// limiting returns the certificate whose expiry breaks the last of the chains. It ignores root CAs,
// which are this side's configuration.
func limiting(chains [][]*x509.Certificate) (last *x509.Certificate) {
	for _, chain := range chains {
		presented := chain[:max(len(chain)-1, 1)]
		first := slices.MinFunc(presented, byExpiry)
		if last == nil || first.NotAfter.After(last.NotAfter) {
			last = first
		}
	}
	return last
}

func byExpiry(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }

// Warning describes the certificates that expire soon or have expired, or returns "". It forgets those
// that are no longer in use, so that a partner that never connects again leaves no permanent alert.
func (t *Tracker) Warning(now time.Time) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.expiring, func(_ string, s sighting) bool { return now.After(expiry.Of(s.cert).InUseUntil(s.at)) })
	if len(t.expiring) == 0 {
		return ""
	}
	partners := slices.SortedFunc(maps.Keys(t.expiring), func(a, b string) int {
		return cmp.Or(byExpiry(t.expiring[a].cert, t.expiring[b].cert), cmp.Compare(a, b))
	})
	var clauses []string
	for _, partner := range partners[:min(len(partners), maxNamed)] {
		c := t.expiring[partner].cert
		end := c.NotAfter.UTC().Format("2006-01-02 15:04 MST")
		clauses = append(clauses, fmt.Sprintf("certificate %.100q of %.100s %s on %s", c.Subject, partner, expiry.Of(c).Verb(now), end))
	}
	if more := len(partners) - maxNamed; more > 0 {
		clauses = append(clauses, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(clauses, ", ") + "; ask the partner to renew it"
}
