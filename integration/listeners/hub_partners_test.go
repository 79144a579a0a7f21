package listeners

import (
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
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/testkit/as2test"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// hubName is the AS2 name under which the partners of integration/servers know the hub.
const hubName = "FAIRLEAD"

// tradingPartner is one row of the hub's table, and the other side of its connections.
type tradingPartner struct {
	key, as2, url string
	certificate   []byte
	transport
	// sent counts its interchanges, and orders and invoices the documents that were due in each direction.
	sent, orders, invoices int
}

type transport interface {
	// send delivers a document in the background.
	send(t *testing.T, name, content string)
	// received returns the documents from the hub, by an ID that a repeat keeps.
	received(t *testing.T) map[string]string
}

func (p *tradingPartner) isa() string { return strings.ToUpper(p.key) }

func (p *tradingPartner) row() string {
	return fmt.Sprintf("      %s: {as2: %s, isa: %s, url: %q}\n", p.key, p.as2, p.isa(), p.url)
}

// sendInterchange sends one transaction set in the name of an X12 sender.
func (p *tradingPartner) sendInterchange(t *testing.T, sender, group string, segments ...string) {
	p.sent++
	p.send(t, fmt.Sprintf("%s-%d", p.key, p.sent), fmt.Sprintf(
		"ISA*00*          *00*          *ZZ*%-15[1]s*ZZ*SHOP           *260304*1200*U*00401*%09[2]d*0*P*:~GS*%[3]s*%[1]s*SHOP*20260304*1200*%[2]d*X*004010~"+
			"%[4]s~SE*%[5]d*0001~GE*1*%[2]d~IEA*1*%09[2]d~", sender, p.sent, group, strings.Join(segments, "~"), len(segments)+1))
}

func orderSegments(number string) []string {
	return []string{"ST*850*0001", "BEG*00*SA*" + number, "PO1*1*12*EA*9.95**VP*P-1"}
}

func (p *tradingPartner) sendOrder(t *testing.T) {
	p.orders++
	p.sendInterchange(t, p.isa(), "PO", orderSegments(fmt.Sprint(p.key, "-", p.orders))...)
}

// acknowledge sends a 997 with the status A or R.
func (p *tradingPartner) acknowledge(t *testing.T, control int, status string) {
	p.sendInterchange(t, p.isa(), "FA", "ST*997*0001", fmt.Sprint("AK1*IN*", control), "AK2*810*0001", "AK5*"+status, "AK9*"+status+"*1*1*1")
}

func newIdentity(t *testing.T, name string) (identity, certificate []byte) {
	identity, certificate, err := certificates.NewIdentity(name, time.Now().AddDate(1, 0, 0))
	check(t, err)
	return identity, certificate
}

// programTransport is an independent AS2 program.
type programTransport struct {
	*servers.Server
	mode string
}

// startProgram starts a partner that sends and receives under the name of its mode.
func startProgram(t *testing.T, h *hub, program, mode string) *tradingPartner {
	keys := t.TempDir()
	identity, certificate := newIdentity(t, program)
	check(t, os.WriteFile(filepath.Join(keys, "PEER.pem"), identity, 0o600))
	check(t, os.WriteFile(filepath.Join(keys, "FAIRLEAD.crt"), h.certificate, 0o600))
	s := servers.Start(t, program, "KEYS="+keys, "PARTNER_URL=http://"+h.address+"/")
	testcluster.LogOnFailure(t, filepath.Join(s.Dir, "log"))
	return &tradingPartner{key: program, as2: mode, url: s.Info["url"], certificate: certificate, transport: programTransport{s, mode}}
}

func (p programTransport) send(t *testing.T, name, content string) {
	staged := filepath.Join(p.Data, name)
	check(t, os.WriteFile(staged, []byte(content), 0o600))
	check(t, os.Rename(staged, filepath.Join(p.Data, "out", p.mode, name)))
}

func (p programTransport) received(t *testing.T) map[string]string {
	const idLength = 36 // a repeat's file has a suffix after the message's ID
	documents := map[string]string{}
	for name, content := range delivered(t, filepath.Join(p.Data, "in")) {
		documents[name[:min(len(name), idLength)]] = content
	}
	return documents
}

// scriptedTransport is a partner in the test's process, which notices every failed request.
type scriptedTransport struct {
	name, hubURL string
	requests     chan struct{} // as in hub
	keys         atomic.Pointer[as2test.Partner]
	down         atomic.Bool
	// failures counts the requests without a positive MDN, and repeats the Message-IDs that came twice.
	failures, repeats atomic.Int64
	sending           sync.WaitGroup

	mu        sync.Mutex
	documents map[string]string
}

func startScripted(t *testing.T, h *hub, key string) *tradingPartner {
	s := &scriptedTransport{name: strings.ToUpper(key), hubURL: "http://" + h.address, requests: h.requests, documents: map[string]string{}}
	identity, certificate := newIdentity(t, key)
	s.useKeys(t, identity, h.certificate)
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	t.Cleanup(s.sending.Wait)
	return &tradingPartner{key: key, as2: s.name, url: server.URL, certificate: certificate, transport: s}
}

func (p *tradingPartner) scripted() *scriptedTransport {
	s, _ := p.transport.(*scriptedTransport)
	return s
}

func (s *scriptedTransport) useKeys(t *testing.T, identity, hubCertificate []byte) {
	keys, err := as2test.NewPartner(identity, hubCertificate)
	check(t, err)
	s.keys.Store(keys)
}

func (s *scriptedTransport) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil || s.down.Load() {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	content, err := s.keys.Load().Receive(w, r.Header, body)
	if err != nil {
		s.failures.Add(1)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.documents[r.Header.Get("Message-ID")] != "" {
		s.repeats.Add(1)
	}
	s.documents[r.Header.Get("Message-ID")] = string(content)
}

func (s *scriptedTransport) send(t *testing.T, name, content string) {
	keys := s.keys.Load()
	m, err := keys.Pack(s.name, hubName, name, []byte(content))
	check(t, err)
	s.sending.Go(func() {
		await.Every(t.Context(), time.Second, time.Hour, func() bool {
			s.requests <- struct{}{}
			defer func() { <-s.requests }()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			err := keys.Send(ctx, s.hubURL, m)
			if err != nil && s.failures.Add(1) == 1 {
				t.Logf("%s: %v", name, err)
			}
			return err == nil
		})
	})
}

func (s *scriptedTransport) received(*testing.T) map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.documents)
}
