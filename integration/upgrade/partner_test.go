package upgrade

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// partner is an HTTP server that relies on Idempotency-Key, so a repeat with another key would be a
// duplicate.
type partner struct {
	*httptest.Server
	// failing makes it answer with an error after it has stored a message, which leaves the sender
	// in doubt.
	failing atomic.Bool

	mu        sync.Mutex
	keys      map[delivery][]string
	confirmed map[delivery]bool
}

type delivery struct{ path, body string }

var partnerPaths = []string{"/billing", "/shipping"}

func startPartner(t *testing.T) *partner {
	t.Helper()
	p := &partner{keys: map[delivery][]string{}, confirmed: map[delivery]bool{}}
	p.Server = httptest.NewServer(p)
	t.Cleanup(p.Close)
	return p
}

func (p *partner) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		w.WriteHeader(http.StatusRequestTimeout)
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	d := delivery{r.URL.Path, string(body)}
	if key := r.Header.Get("Idempotency-Key"); !slices.Contains(p.keys[d], key) {
		p.keys[d] = append(p.keys[d], key)
	}
	if p.failing.Load() {
		w.WriteHeader(http.StatusInternalServerError)
		return
	}
	p.confirmed[d] = true
}

// awaitRequests waits until both ports have sent a message.
func (p *partner) awaitRequests(t *testing.T, body string) {
	t.Helper()
	for _, path := range partnerPaths {
		await.Until(t, path+" has received "+body, func() bool {
			p.mu.Lock()
			defer p.mu.Unlock()
			return len(p.keys[delivery{path, body}]) > 0
		})
	}
}

func (p *partner) wantOneKeyEach(t *testing.T, sent []cluster.Item) {
	t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, path := range partnerPaths {
		for _, item := range sent {
			d := delivery{path, string(item.Content)}
			if keys := p.keys[d]; len(keys) != 1 || keys[0] == "" || !p.confirmed[d] {
				t.Errorf("%q to %s: got keys %q, confirmed: %t, want one key and a confirmation", d.body, path, keys, p.confirmed[d])
			}
		}
	}
}
