package upgrade

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spf13/afero"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/demo/ftpd"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// heldInvoices is the number of invoices that are held in flight. The bank has a connection for
// each, and a batch closes with one more.
const heldInvoices = 6

const billingHost = "billing.edi"

const billingApplication = `
application: billing
hosts: {edi: {clustered: true}}
receive_locations:
  invoices: {host: edi, adapter: file, endpoint: {directory: DIR/invoices, stable_for: 0s}, schedule: {every: 200ms}, to: [bank, daily]}
send_ports:
  bank:
    host: edi
    adapter: ftp
    endpoint: {address: "BANK", user: tester, password: secret, tls: none, connections: 6, directory: /bank, temporary_directory: /staging, name: "{{file.name}}", if_exists: rename}
    retry: {attempts: 1000, interval: 2s}
  daily:
    host: edi
    adapter: file
    endpoint: {directory: DIR/daily, name: "{{batch.id}}", if_exists: rename}
    batch: {format: lines, max_messages: 7}
`

// billing is a named application that sends each invoice to an FTP server and to a batch.
type billing struct {
	*fleet
	dir, source string
	// token can only view this application.
	token   string
	gate    groupGate
	sent    []cluster.Item
	batches int
}

// groupGate is the bank's file system. While it is closed, it refuses to publish files. The first
// refusal takes the port down, so it waits until all held invoices are staged.
type groupGate struct {
	afero.Fs

	mu     sync.Mutex
	staged map[string]bool // the files that tried to pass; nil while the gate is open
}

func (g *groupGate) close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.staged = map[string]bool{}
}

func (g *groupGate) open() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.staged = nil
}

// stop records a file that tries to pass, and reports whether the gate is closed.
func (g *groupGate) stop(file string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.staged != nil {
		g.staged[file] = true
	}
	return g.staged != nil
}

// isFull reports whether every held invoice has tried to pass. The ledger has their receipts by then.
func (g *groupGate) isFull() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.staged) >= heldInvoices
}

func (g *groupGate) Rename(from, to string) error {
	if !g.stop(from) {
		return g.Fs.Rename(from, to)
	}
	await.Every(context.Background(), 5*time.Millisecond, await.Limit, func() bool {
		staged, _ := afero.Glob(g.Fs, "/staging/*.staged.part")
		return len(staged) >= heldInvoices || !g.stop(from)
	})
	return os.ErrPermission
}

func startBilling(t *testing.T, f *fleet) *billing {
	t.Helper()
	b := &billing{fleet: f, dir: filepath.Join(f.Dir, "billing")}
	for _, name := range []string{"invoices", "bank", "staging", "daily"} {
		must(t, os.MkdirAll(b.path(name), 0o700))
	}
	b.gate.Fs = afero.NewBasePathFs(afero.NewOsFs(), b.dir)
	bank, err := ftpd.Start(ftpd.Config{Fs: &b.gate, User: "tester", Password: "secret"})
	must(t, err)
	t.Cleanup(func() { bank.Stop() })
	t.Cleanup(b.gate.open)

	b.source = strings.NewReplacer("DIR", b.dir, "BANK", bank.Addr()).Replace(billingApplication)
	f.MustDeploy(t, b.source, billingHost)
	made, err := ask(t, f.Nodes[0], func(ctx context.Context, c *api.Client) (*api.NewToken, error) {
		return c.MakeToken(ctx, "billing", api.TokenRequest{Role: api.RoleLimited, Applications: []string{"billing:view"}})
	})
	must(t, err)
	b.token = made.Secret
	return b
}

func (b *billing) path(names ...string) string { return filepath.Join(b.dir, filepath.Join(names...)) }

// inFlightDuring calls change while a batch is open, and its invoices are staged at the bank with
// a shared marker. It then checks that the same files are published, and the same batch closes.
func (b *billing) inFlightDuring(t *testing.T, change func()) {
	t.Helper()
	b.gate.close()
	// Messages share a marker only if one poll finds them together.
	setLocation(t, b.Nodes[0], "billing.invoices", api.LocationStop)
	for range heldInvoices {
		b.addInvoice(t)
	}
	setLocation(t, b.Nodes[0], "billing.invoices", api.LocationStart)
	staged := b.awaitSharedMarker(t)
	batch := b.awaitOpenBatch(t)

	change()

	b.gate.open()
	b.addInvoice(t)
	b.wantBatch(t, batch)
	await.Success(t, testcluster.Timeout, func() error {
		left, err := filepath.Glob(b.path("staging", "*"))
		if left = append(left, files(t, b.path("invoices"))...); len(left) > 0 {
			return fmt.Errorf("invoices, staged files or markers remain: %v", left)
		}
		return err
	})
	verify(t, b.path("bank"), b.sent)
	for _, file := range staged {
		if !isPublished(t, b.path("bank"), file) {
			t.Errorf("the bank did not get %s, which was staged before the change", file.Name())
		}
	}
}

func (b *billing) addInvoice(t *testing.T) {
	t.Helper()
	name := fmt.Sprintf("invoice-%02d", len(b.sent))
	invoice := cluster.Item{Name: name, Content: []byte(name + "\n")}
	must(t, put(b.path("invoices"), invoice))
	b.sent = append(b.sent, invoice)
}

// awaitSharedMarker returns the staged files of the held invoices.
func (b *billing) awaitSharedMarker(t *testing.T) (staged []os.FileInfo) {
	t.Helper()
	await.Until(t, "the invoices are staged", b.gate.isFull)
	temporary, err := filepath.Glob(b.path("staging", "*"))
	must(t, err)
	shared := false
	for _, file := range temporary {
		// A refused message creates a marker in its own name, to test whether any rename is allowed.
		owner, isMarker := strings.CutSuffix(file, "-staged.marker.part")
		if !isMarker {
			staged = append(staged, holdFile(t, file))
		} else if !slices.Contains(temporary, owner+".staged.part") {
			shared = true
		}
	}
	if len(staged) != heldInvoices || !shared {
		t.Fatalf("temporary files: got %v, want %d staged files and a shared marker", temporary, heldInvoices)
	}
	return staged
}

// awaitOpenBatch returns the ID of the batch that has the held invoices.
func (b *billing) awaitOpenBatch(t *testing.T) (id string) {
	t.Helper()
	await.Success(t, testcluster.Timeout, func() error {
		list, err := ask(t, b.Nodes[0], func(ctx context.Context, c *api.Client) (*apitypes.BatchList, error) {
			return c.ListBatches(ctx, "billing.daily")
		})
		if err != nil {
			return err
		}
		if len(list.Batches) != 1 || list.Batches[0].Messages != heldInvoices {
			return fmt.Errorf("batches: got %+v, want one with %d messages", list.Batches, heldInvoices)
		}
		id = list.Batches[0].ID
		return nil
	})
	return id
}

// wantBatch waits for a batch, and checks that it has the held invoices and the one that closed it.
func (b *billing) wantBatch(t *testing.T, id string) {
	t.Helper()
	var content []byte
	await.Success(t, testcluster.Timeout, func() (err error) {
		content, err = os.ReadFile(b.path("daily", id))
		return err
	})
	var want []string
	for _, invoice := range b.sent[len(b.sent)-heldInvoices-1:] {
		want = append(want, invoice.Name)
	}
	if got := slices.Sorted(strings.FieldsSeq(string(content))); !slices.Equal(got, want) {
		t.Errorf("batch %s: got %q, want %q", id, got, want)
	}
	b.batches++
	if got := files(t, b.path("daily")); len(got) != b.batches {
		t.Errorf("delivered batches: got %v, want %d", got, b.batches)
	}
}

// wantTokenLimited checks that the token sees its own application, and no other.
func (b *billing) wantTokenLimited(t *testing.T, n *cluster.Node) {
	t.Helper()
	awaitStatusCode(t, n, b.token, "/v1/applications/billing/deployments", http.StatusOK)
	awaitStatusCode(t, n, b.token, "/v1/applications/default/deployments", http.StatusForbidden)
}
