package listeners

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

const hubPatience = 3 * time.Minute

var (
	sqlBlock    = regexp.MustCompile("(?s)```sql\n(.*?)```")
	yamlBlock   = regexp.MustCompile("(?s)```yaml\n(.*?)```")
	idTable     = regexp.MustCompile(`(?s)-- PostgreSQL\n(CREATE TABLE fairlead_sent.*?;)`)
	exampleRows = regexp.MustCompile(`(?s)    rows:\n.*?\ncounters:`)
	// documentKey matches what identifies a 997 or an invoice.
	documentKey = regexp.MustCompile(`AK1\*PO\*\d+|BIG\*\d+\*[^*]+`)
)

// hub runs the recipe trading-hub, with only its rows, addresses and directories changed.
type hub struct {
	*testcluster.Cluster
	cli          testcluster.CLI
	dir, address string
	certificate  []byte
	recipe       string
	db           *pgxpool.Pool
	partners     []*tradingPartner
	// requests limits the scripted partners' concurrent requests. More would wait for the listener's slots,
	// which on a busy machine ends in a 503 that no change has caused.
	requests chan struct{}
}

func startHub(t *testing.T) *hub {
	h := &hub{dir: t.TempDir(), address: adaptertest.FreeAddress(t), requests: make(chan struct{}, 8)}
	h.Cluster = testcluster.Start(t, 3, testcluster.QueueServers, testcluster.Adapters(t, "as2", "file", "queue", "sql", "steps"))
	h.cli = h.CLI(t, h.Nodes[0])
	for _, name := range []string{"orders", "invoices", "problems"} {
		check(t, os.Mkdir(filepath.Join(h.dir, name), 0o700))
	}
	page := string(fileBytes(t, "../../docs/recipes/trading-hub.md"))
	postgres := servers.Start(t, "postgres")
	var err error
	h.db, err = pgxpool.New(t.Context(), "postgres://tester:secret@"+postgres.Address(0)+"/postgres?sslmode=disable")
	check(t, err)
	t.Cleanup(h.db.Close)
	h.execute(t, sqlBlock.FindStringSubmatch(page)[1]+idTable.FindStringSubmatch(string(fileBytes(t, "../../plugins/sql/README.md")))[1])
	h.recipe = strings.NewReplacer(
		`":4080"`, h.address, "/srv/edi", h.dir, "id: SHOP", "id: "+hubName,
		"address: db.example.com, database: edi, user: fairlead", fmt.Sprintf("address: %q, database: postgres, user: tester", postgres.Address(0)),
		// as2-lib stores a document under its subject.
		"content_type: application/edi-x12", "content_type: application/edi-x12\n      subject: '{{fairlead.id}}'",
	).Replace(yamlBlock.FindStringSubmatch(page)[1])

	var identity []byte
	identity, h.certificate = newIdentity(t, hubName)
	h.setSecret(t, "as2", identity)
	h.setSecret(t, "edi", []byte("secret"))
	h.AwaitQueueServers(t)
	return h
}

func (h *hub) execute(t *testing.T, statements string) {
	_, err := h.db.Exec(t.Context(), statements)
	check(t, err)
}

func (h *hub) setSecret(t *testing.T, name string, value []byte) {
	file := filepath.Join(h.dir, "secret")
	check(t, os.WriteFile(file, value, 0o600))
	h.cli.AwaitSuccess("secret", "set", name, file)
}

func (h *hub) add(t *testing.T, p *tradingPartner) {
	h.setSecret(t, "as2-"+p.key, p.certificate)
	h.partners = append(h.partners, p)
}

func (h *hub) source() string {
	rows := "    rows:\n"
	for _, p := range h.partners {
		rows += p.row()
	}
	return exampleRows.ReplaceAllLiteralString(h.recipe, rows+"counters:")
}

func (h *hub) deploy(t *testing.T) {
	h.MustDeploy(t, h.source(), "main")
	awaitStatus(t, "200", "http://"+h.address)
}

func (h *hub) sendInvoice(t *testing.T, p *tradingPartner) {
	p.invoices++
	name := fmt.Sprint(p.key, "-", p.invoices)
	invoice := fmt.Appendf(nil, `{"partner": %q, "invoice": %q, "date": "2026-03-06", "order": "A17",
		"lines": [{"sku": "P-1", "quantity": 12, "unit": "EA", "price": 9.95}]}`, p.isa(), name)
	check(t, testcluster.PutFile(filepath.Join(h.dir, "invoices", name+".json"), invoice, 0o600))
}

// trade sends an order from each partner, and an invoice to it.
func (h *hub) trade(t *testing.T, partners []*tradingPartner) {
	for _, p := range partners {
		p.sendOrder(t)
		h.sendInvoice(t, p)
	}
}

// during runs a change while the partners that notice each failure keep sending orders.
func (h *hub) during(t *testing.T, change func()) {
	h.trade(t, h.partners)
	scripted := slices.DeleteFunc(slices.Clone(h.partners), func(p *tradingPartner) bool { return p.scripted() == nil })
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		pace := time.NewTicker(100 * time.Millisecond)
		defer pace.Stop()
		for i := 0; ; i++ {
			select {
			case <-pace.C:
				scripted[i%len(scripted)].sendOrder(t)
			case <-stop:
				return
			}
		}
	}()
	defer func() { close(stop); <-stopped }()
	change()
}

// awaitOrders waits until the folder has each partner's orders once, and no others.
func (h *hub) awaitOrders(t *testing.T) {
	t.Helper()
	want := map[string]int{}
	for _, p := range h.partners {
		for i := range p.orders {
			want[fmt.Sprintf("%s sent %s-%d", p.isa(), p.key, i+1)] = 1
		}
	}
	await.Success(t, hubPatience, func() error {
		got := map[string]int{}
		for _, content := range delivered(t, filepath.Join(h.dir, "orders")) {
			var order struct{ Partner, Order string }
			check(t, json.Unmarshal([]byte(content), &order))
			got[order.Partner+" sent "+order.Order]++
		}
		if !maps.Equal(got, want) {
			maps.DeleteFunc(got, func(order string, n int) bool { return want[order] == n })
			return fmt.Errorf("the folder lacks some of %d orders, or has these in excess: %v", len(want), got)
		}
		return nil
	})
}

// awaitDocuments waits until each partner has one 997 for each order, and each invoice once.
func awaitDocuments(t *testing.T, partners []*tradingPartner) {
	t.Helper()
	for _, p := range partners {
		await.Success(t, hubPatience, func() error {
			received := p.received(t)
			distinct := map[string]bool{}
			for _, content := range received {
				if strings.Contains(content, fmt.Sprintf("*ZZ*%-15s*", p.isa())) {
					distinct[documentKey.FindString(content)] = true
				}
			}
			if want := p.orders + p.invoices; len(received) != want || len(distinct) != want {
				return fmt.Errorf("%s has %d documents, of which %d are its own and distinct; want %d", p.key, len(received), len(distinct), want)
			}
			return nil
		})
	}
}

// settle waits for everything that is due, except at a partner that is down. Until a failover, no
// partner may have noticed anything.
func (h *hub) settle(t *testing.T, after string, unnoticed bool) {
	t.Helper()
	h.awaitOrders(t)
	up := slices.DeleteFunc(slices.Clone(h.partners), func(p *tradingPartner) bool { return p.scripted() != nil && p.scripted().down.Load() })
	awaitDocuments(t, up)
	for _, p := range h.partners {
		s := p.scripted()
		if s == nil {
			continue
		}
		s.sending.Wait()
		if unnoticed && s.failures.Load()+s.repeats.Load() > 0 {
			t.Fatalf("after %s, %s has seen %d failures and %d repeats", after, p.key, s.failures.Load(), s.repeats.Load())
		}
	}
	t.Log(time.Now().Format(time.TimeOnly), "settled after", after)
}

func TestHubWithThirtyPartners(t *testing.T) {
	t.Parallel()
	h := startHub(t)
	h.add(t, startProgram(t, h, "as2lib", "secure"))
	// These two do not resend, so they send nothing during the failover.
	h.add(t, startProgram(t, h, "openas2", "compressed"))
	h.add(t, startProgram(t, h, "pyas2", "text"))
	for len(h.partners) < 30 {
		h.add(t, startScripted(t, h, fmt.Sprint("p", len(h.partners))))
	}
	if lines := strings.Count(h.source(), "\n"); lines > 200 {
		t.Errorf("the hub takes %d lines, want at most 200", lines)
	}
	h.deploy(t)
	h.trade(t, h.partners)
	h.settle(t, "the start", true)

	down := h.partners[10]
	down.scripted().down.Store(true)
	h.trade(t, h.partners)
	h.trade(t, h.partners)
	h.settle(t, "an outage", true)
	h.cli.AwaitOutput("port to-"+down.key, "status")
	h.cli.AwaitOutput("to-*(29)", "status")

	newcomer := startScripted(t, h, "newcomer")
	h.during(t, func() {
		h.add(t, newcomer)
		h.deploy(t)
	})
	h.trade(t, h.partners)
	h.settle(t, "a new partner", true)

	renewing := h.partners[20]
	identity, certificate := newIdentity(t, renewing.key)
	h.during(t, func() { h.setSecret(t, "as2-"+renewing.key, slices.Concat(renewing.certificate, certificate)) })
	h.trade(t, h.partners)
	h.settle(t, "a second certificate", true)
	renewing.scripted().useKeys(t, identity, h.certificate)
	h.during(t, func() { h.setSecret(t, "as2-"+renewing.key, certificate) })
	h.trade(t, h.partners)
	h.settle(t, "a renewal", true)

	owner := h.AwaitOwner(t, "main", "")
	resending := slices.Concat(h.partners[:1], h.partners[3:])
	h.trade(t, resending)
	await.Until(t, "an invoice has left", func() bool {
		p := h.partners[3]
		return len(p.received(t)) == p.orders+p.invoices
	})
	h.trade(t, resending)
	check(t, h.Node(owner).Kill())
	h.cli = h.CLI(t, h.Node(h.AwaitOwner(t, "main", owner)))
	h.settle(t, "a failover", false)
	down.scripted().down.Store(false)
	h.trade(t, h.partners)
	h.settle(t, "the outage's end", false)

	h.reportsUnansweredInvoices(t)
	h.refusesAnotherPartnersName(t)
}

// reportsUnansweredInvoices has every invoice accepted, except that one is rejected and one is ignored.
func (h *hub) reportsUnansweredInvoices(t *testing.T) {
	rejecting, silent := h.partners[2], h.partners[5]
	var total int
	for _, p := range h.partners {
		total += p.invoices
		for control := 1; control <= p.invoices; control++ {
			switch {
			case p == rejecting && control == 2:
				p.acknowledge(t, control, "R")
			case p != silent || control != 3:
				p.acknowledge(t, control, "A")
			}
		}
	}
	await.Success(t, hubPatience, func() error {
		recorded, answered := h.count(t, "true"), h.count(t, "answer IS NOT NULL")
		if recorded != total || answered != total-1 {
			return fmt.Errorf("%d invoices are recorded and %d answered, want %d and one less", recorded, answered, total)
		}
		return nil
	})
	awaitProblems := func(want ...string) {
		t.Helper()
		h.cli.AwaitSuccess("location", "poll", "problems")
		await.Success(t, hubPatience, func() error {
			if got := slices.Sorted(maps.Keys(delivered(t, filepath.Join(h.dir, "problems")))); !slices.Equal(got, want) {
				return fmt.Errorf("got the problems %q, want %q", got, want)
			}
			return nil
		})
	}
	awaitProblems("PYAS2-2-rejected.json")
	h.execute(t, "UPDATE invoices SET sent_at = sent_at - interval '25 hours'")
	awaitProblems("P5-3-overdue.json", "PYAS2-2-rejected.json")
	silent.acknowledge(t, 3, "R")
	awaitProblems("P5-3-overdue.json", "P5-3-rejected.json", "PYAS2-2-rejected.json")
}

func (h *hub) refusesAnotherPartnersName(t *testing.T) {
	signer, victim := h.partners[6], h.partners[7]
	signer.sendInterchange(t, victim.isa(), "PO", orderSegments("forged")...)
	h.cli.AwaitOutput("but P6 has signed it", "message", "list", "--state", "suspended", "-o", "json")
	h.trade(t, []*tradingPartner{signer, victim})
	h.settle(t, "a forged order", false)
}

func TestHubKeepsPartnersApart(t *testing.T) {
	t.Parallel()
	h := startHub(t)
	for _, key := range []string{"hanging", "working", "leaving"} {
		h.add(t, startScripted(t, h, key))
	}
	hanging, working, leaving := h.partners[0], h.partners[1], h.partners[2]
	h.deploy(t)

	// A partner that never answers gets more invoices than the location has in flight.
	hanging.scripted().mu.Lock()
	answer := sync.OnceFunc(hanging.scripted().mu.Unlock)
	defer answer()
	for range 100 {
		h.sendInvoice(t, hanging)
	}
	await.Until(t, "invoices are on their way", func() bool { return h.count(t, "true") >= 16 })
	h.sendInvoice(t, working)
	awaitDocuments(t, h.partners[1:])
	answer()
	awaitDocuments(t, h.partners)

	// A renamed row continues its numbers, and an acceptance stands.
	h.setSecret(t, "as2-renamed", working.certificate)
	h.MustDeploy(t, strings.Replace(h.source(), "      working:", "      renamed:", 1), "main")
	h.sendInvoice(t, working)
	awaitDocuments(t, h.partners)
	working.acknowledge(t, 2, "A")
	await.Until(t, "the second invoice is accepted", func() bool { return h.count(t, "invoice = 'working-2' AND answer = 'accepted'") == 1 })
	working.acknowledge(t, 2, "R")
	h.AwaitStatus(t, "both 997s are matched", func(s *api.Status) bool {
		return slices.ContainsFunc(s.SendPorts, func(p api.PortStatus) bool { return p.Name == "answers" && p.Sent == 2 })
	})
	if h.count(t, "answer = 'rejected'") > 0 {
		t.Error("a rejection has replaced an acceptance")
	}

	// A new partner behind the same URL does not get the documents of a removed one.
	leaving.scripted().down.Store(true)
	leaving.sendOrder(t)
	h.cli.AwaitOutput("port to-leaving", "status")
	successor := *leaving
	successor.key, successor.as2 = "successor", "SUCCESSOR"
	h.partners = h.partners[:2]
	h.add(t, &successor)
	h.deploy(t)
	leaving.scripted().down.Store(false)
	h.cli.AwaitOutput("to-leaving", "message", "list", "--state", "suspended", "-o", "json")
	if got := successor.received(t); len(got) > 0 {
		t.Errorf("the successor has received %q", got)
	}
}

// count returns the number of recorded invoices that meet a condition.
func (h *hub) count(t *testing.T, condition string) (n int) {
	check(t, h.db.QueryRow(t.Context(), "SELECT count(*) FROM invoices WHERE "+condition).Scan(&n))
	return n
}
