package web

import (
	"context"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/testlog"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// withGaps is an estate whose history is incomplete.
type withGaps struct{ *estate }

func (w withGaps) Messages(ctx context.Context, f api.MessageFilter) (*api.MessageList, error) {
	list, err := w.estate.Messages(ctx, f)
	if err == nil {
		list.Coverage = &apitypes.Coverage{Gaps: []string{"node node-b is down"}}
		list.Warnings = []string{"3 items wait at their source"}
	}
	return list, err
}

func TestOutcomesAndReceiptsAreShown(t *testing.T) {
	e := newEstate(0)
	in, out := apitypes.Checksum{Size: 36, SHA256: "1a1a"}, apitypes.Checksum{Size: 1083, SHA256: "2b2b"}
	e.messages = []api.Message{{
		ID: "m1", Name: "order-4711.xml", Location: "payments", State: api.MessageSettled, Outcome: apitypes.OutcomePartlyDelivered, Batch: "b7", Delivered: []string{"accounting", "warehouse"},
		Parts: []apitypes.Checksum{in}, Matched: []apitypes.Match{{Field: "custom.order", Value: "4711"}},
		Ports: []apitypes.PortOutcome{
			{Port: "accounting", Batch: "b8", BatchMessage: "m2"},
			{Port: "archive", Outcome: apitypes.OutcomeDiscarded},
			{Port: "warehouse", Outcome: apitypes.OutcomeDelivered, Receipts: []apitypes.DeliveryReceipt{
				{At: time.Now(), Node: "node-a", Deployment: 2, Address: "https://erp/orders", Answer: hostile, Parts: []apitypes.Checksum{out}, Response: &in},
				{Parts: []apitypes.Checksum{in}, Evidence: apitypes.EvidenceInferred, Repeat: true},
			}},
		},
	}}
	pages, err := New(withGaps{e}, testlog.New(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	h := api.NewServer(e, api.Options{Pages: pages, Log: testlog.New(t)}).Handler()
	for _, c := range []struct {
		token, page string
		texts       []string
	}{
		{"night", "/messages/m1", []string{
			`badge warning">partly delivered`, `badge off">in batch`, `badge off">discarded`, `badge ok">delivered`, "1,083 bytes", "2b2b", "https://erp/orders",
			`/deployments?application=default&of=2#v2`, `href="/messages/m2"`, `href="/messages?text=b7"`, "This was a repeat", "Inferred: ", "as received",
			`content?part=0"`, `content?part=0&port=warehouse&receipt=2"`, "receipt=1&response=true",
		}},
		{"audit", "/messages/m1", []string{"2b2b", "!/content?"}},
		{"audit", "/messages?text=4711", []string{`badge warning">partly delivered`, "!badge ok", "custom.order: <mark>4711", "Node node-b is down.", "checked> Include finished"}},
		{"audit", "/messages?history=1&port=warehouse", []string{`badge ok">delivered`}},
		{"audit", "/messages?outcome=discarded&history=", []string{"No messages match"}},
		{"audit", "/messages?outcome=discarded&history=&port=archive", []string{`badge off">discarded`, "checked> Include finished"}},
		{"audit", "/messages?text=4711&history=", []string{"No messages match", "!checked> Include finished", "3 items wait", "Node node-b is down."}},
	} {
		w := browse(t, h, c.token, c.page)
		if w.Code != http.StatusOK || strings.Contains(w.Body.String(), "<script>") {
			t.Errorf("%s: %d %s", c.page, w.Code, w.Body)
		}
		for _, text := range c.texts {
			if absent, unwanted := strings.CutPrefix(text, "!"); strings.Contains(html.UnescapeString(w.Body.String()), absent) == unwanted {
				t.Errorf("%s for %s: want %q", c.page, c.token, text)
			}
		}
	}
}

func TestDeliveryExportCoversWholeDaysInTheUsersZone(t *testing.T) {
	if body := get(t, &node{}, "/ports/erp").Body.String(); !strings.Contains(body, `action="/deliveries"><input type="hidden" name="port" value="erp">`) {
		t.Errorf("the port's page lacks the form: %s", body)
	}
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/deliveries?port=erp&first=2026-03-01&last=2026-03-31", nil)
	r.AddCookie(&http.Cookie{Name: zoneCookie, Value: "Europe/Berlin"})
	to, err := url.Parse(serve(t, &node{}, r).Header().Get("Location"))
	if err != nil {
		t.Fatal(err)
	}
	at := func(name string) string {
		parsed, _ := time.Parse(time.RFC3339, to.Query().Get(name))
		return parsed.UTC().Format(time.DateTime)
	}
	if to.Path != apiPath("exportDeliveries") || to.Query().Get("port") != "erp" || at("since") != "2026-02-28 23:00:00" || at("until") != "2026-03-31 22:00:00" {
		t.Errorf("the form leads to %s", to)
	}
}
