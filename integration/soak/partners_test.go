//go:build linux

package soak

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/proof"
	"github.com/fairlead-io/fairlead/runtime/api"
)

const linesPerFile = 500

// arrival is content that a port has delivered. file is empty for a request.
type arrival struct{ port, file, sum string }

// partners are the folders and the service around the flows of TestJournalLasts.
type partners struct {
	dir, url string
	// wantRequests counts the different requests that the service gets in the end.
	wantRequests, wantOrders int

	mu       sync.Mutex
	requests map[arrival]int
}

func newPartners(t *testing.T) *partners {
	t.Helper()
	p := &partners{dir: t.TempDir(), requests: map[arrival]int{}}
	for _, name := range []string{"orders", "quotes", "invoices", "archive", "copies"} {
		must(t, os.Mkdir(filepath.Join(p.dir, name), 0o700))
	}
	service := httptest.NewServer(p)
	t.Cleanup(service.Close)
	p.url = service.URL
	return p
}

func (p *partners) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	p.mu.Lock()
	p.requests[arrival{port: strings.TrimPrefix(r.URL.Path, "/"), sum: proof.Sum(body).SHA256}]++
	p.mu.Unlock()
	if r.URL.Path == "/pricing" {
		w.Header().Set("Content-Type", "application/json")
		_, _ = fmt.Fprintf(w, `{"quote": %s, "price": 1990}`, body)
	}
}

func (p *partners) plan() string {
	return strings.NewReplacer("DIR", p.dir, "URL", p.url).Replace(`
hosts:
  main: {clustered: true, failover: {max: 60}}
receive_locations:
  orders:
    adapter: file
    endpoint: {directory: DIR/orders, max_write_pause: 0s}
    schedule: {every: 1s}
    max_in_flight: 2
    steps: [{step: split, with: {format: lines}}]
    to: [erp, archive]
  quotes:
    adapter: file
    endpoint: {directory: DIR/quotes, max_write_pause: 0s}
    schedule: {every: 1s}
    max_in_flight: 1
    steps: [{step: split, with: {format: lines}}]
    to: [pricing]
  invoices:
    adapter: file
    endpoint: {directory: DIR/invoices, max_write_pause: 0s}
    schedule: {every: 1s}
    max_in_flight: 2
    to: [copies]
send_ports:
  erp:
    adapter: http
    endpoint: {url: URL/erp}
    in_doubt: resend
    steps: [{step: transform, with: {program: '{order: .id, total: (.quantity * 3)}'}}]
  archive:
    adapter: file
    endpoint: {directory: DIR/archive, name: "{{filename}}", if_exists: fail}
    batch: {format: lines, max_messages: 1000, max_age: 5s}
  pricing: {adapter: http, endpoint: {url: URL/pricing}, in_doubt: resend, response_to: [offers]}
  offers: {adapter: http, endpoint: {url: URL/offers}, in_doubt: resend}
  copies: {adapter: file, endpoint: {directory: DIR/copies, name: "{{filename}}", if_exists: fail}}
`)
}

// put writes the input for a number of messages. A quote and its price are two.
func (p *partners) put(t *testing.T, messages int) {
	t.Helper()
	id := 0
	write := func(folder string, files, lines int) int {
		for file := range files {
			var content []byte
			for range lines {
				id++
				content = fmt.Appendf(content, "{\"id\": %d, \"quantity\": %d}\n", id, id%7)
			}
			must(t, testcluster.PutFile(filepath.Join(p.dir, folder, fmt.Sprintf("%s-%05d.json", folder, file)), content, 0o600))
		}
		return files * lines
	}
	p.wantOrders = write("orders", messages*80/100/linesPerFile, linesPerFile)
	p.wantRequests = p.wantOrders + 2*write("quotes", messages*9/100/linesPerFile, linesPerFile)
	write("invoices", messages-p.wantRequests, 1)
}

// awaitRequests fails if the service gets no new request for testcluster.Timeout.
func (p *partners) awaitRequests(t *testing.T, want int) {
	t.Helper()
	count := func() int {
		p.mu.Lock()
		defer p.mu.Unlock()
		return len(p.requests)
	}
	for before := count(); before < want; before = count() {
		await.Success(t, testcluster.Timeout, func() error {
			if count() == before {
				return fmt.Errorf("the service has %d requests, want %d", before, want)
			}
			return nil
		})
	}
}

// awaitRest returns how often everything has arrived, once no message is left.
func (p *partners) awaitRest(t *testing.T, c *testcluster.Cluster) (arrived map[arrival]int) {
	t.Helper()
	for _, folder := range []string{"orders", "quotes", "invoices"} {
		testcluster.AwaitEmpty(t, filepath.Join(p.dir, folder), testcluster.Timeout)
	}
	await.Success(t, testcluster.Timeout, func() error {
		p.mu.Lock()
		arrived = maps.Clone(p.requests)
		p.mu.Unlock()
		p.eachFile(t, "copies", func(name string, content []byte) { arrived[arrival{"copies", name, proof.Sum(content).SHA256}]++ })
		members := 0
		p.eachFile(t, "archive", func(name string, content []byte) {
			arrived[arrival{"archive-send", name, proof.Sum(content).SHA256}]++
			for line := range bytes.Lines(content) {
				arrived[arrival{"archive", name, proof.Sum(line).SHA256}]++
				members++
			}
		})
		if members != p.wantOrders {
			return fmt.Errorf("the batches have %d orders, want %d", members, p.wantOrders)
		}
		return c.CallAny(t.Context(), func(ctx context.Context, client *api.Client) error {
			list, err := client.Messages(ctx, api.MessageFilter{State: api.MessageInFlight})
			if err == nil && len(list.Messages) > 0 {
				err = fmt.Errorf("%d messages are in flight", len(list.Messages))
			}
			return err
		})
	})
	return arrived
}

func (p *partners) eachFile(t *testing.T, folder string, do func(name string, content []byte)) {
	t.Helper()
	for _, name := range testcluster.FinalNames(t, filepath.Join(p.dir, folder)) {
		content, err := os.ReadFile(filepath.Join(p.dir, folder, name))
		must(t, err)
		do(name, content)
	}
}
