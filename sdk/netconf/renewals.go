package netconf

import (
	"crypto/x509"
	"maps"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/partnercerts"
	"github.com/fairlead-io/fairlead/internal/lib/expiry"
)

const maxSharedWarnings = 1000

// serverRenewals is shared by the endpoints of this process.
var serverRenewals = renewals{warned: map[serverUse]*x509.Certificate{}}

// renewals passes a server's new certificate to the endpoints that still warn of its old one.
// Otherwise an idle endpoint would keep warning.
type renewals struct {
	mu     sync.Mutex
	warned map[serverUse]*x509.Certificate
}

type serverUse struct {
	endpoint *partnercerts.Tracker
	server   string
}

// record records a handshake. Only an endpoint that saw the old certificate can witness a renewal,
// because the services of one host may have different certificates.
func (r *renewals) record(use serverUse, chains [][]*x509.Certificate, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	leaf := chains[0][0]
	old := r.warned[use]
	use.endpoint.Record(use.server, chains, now)
	if old != nil && leaf.NotAfter.After(old.NotAfter) && holderOf(leaf) == holderOf(old) {
		for other, seen := range r.warned {
			if other.server == use.server && seen.Equal(old) {
				other.endpoint.Record(use.server, chains, now)
				r.warned[other] = leaf
			}
		}
	}
	maps.DeleteFunc(r.warned, func(_ serverUse, c *x509.Certificate) bool {
		return now.After(expiry.Of(c).InUseUntil(c.NotAfter)) || !ExpiresSoon(c, now)
	})
	if ExpiresSoon(leaf, now) && len(r.warned) < maxSharedWarnings {
		r.warned[use] = leaf
	}
}
