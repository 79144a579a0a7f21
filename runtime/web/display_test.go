package web

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/control/health"
	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// withCopy is an estate whose messages all have the same stored copy.
type withCopy struct {
	*estate

	stored api.StoredCopy
}

func (c withCopy) CheckCopy(context.Context, string) (*api.StoredCopy, error) { return &c.stored, nil }

func TestMessageOffersOnlyWhatCanWork(t *testing.T) {
	for _, test := range []struct {
		message api.Message
		stored  api.StoredCopy
		want    string
	}{
		{api.Message{State: "settled"}, api.StoredCopy{Found: true}, "Resend read"},
		{api.Message{State: "settled"}, api.StoredCopy{ResendRefusal: "not kept"}, ""},
		{api.Message{State: "suspended", Location: "folder"}, api.StoredCopy{}, "Resume Redirect Discard read"},
		{api.Message{State: "suspended", Location: "broker"}, api.StoredCopy{}, "Resume Redirect Discard"},
		{api.Message{State: "in-flight", Location: "folder", Node: "a"}, api.StoredCopy{}, "Redirect Discard"},
		{api.Message{State: "in-doubt", Location: "folder"}, api.StoredCopy{}, ""}, // no node runs its location
		{api.Message{State: "suspended", Former: true}, api.StoredCopy{}, "Discard"},
	} {
		e := newEstate(0)
		e.status.ReceiveLocations = []api.LocationStatus{{Name: "folder", Node: "a"}, {Name: "broker", Node: "a", Pushed: true}}
		test.message.ID = "m1"
		e.messages = []api.Message{test.message}
		body := fetch(t, serveBackend(t, withCopy{e, test.stored})+"/messages/m1")
		var offered []string
		for _, button := range []string{"Resume", "Redirect", "Discard", "Resend"} {
			if strings.Contains(body, ">"+strings.Replace(button, "Discard", "Discard and delete", 1)+"</button>") {
				offered = append(offered, button)
			}
		}
		if strings.Contains(body, "Show content") {
			offered = append(offered, "read")
		}
		if got := strings.Join(offered, " "); got != test.want {
			t.Errorf("%+v: got %q, want %q", test, got, test.want)
		}
	}
}

func fetch(t *testing.T, address string) string {
	t.Helper()
	response, err := http.Get(address)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s, %v", address, response.Status, err)
	}
	return string(body)
}

func TestEventLinks(t *testing.T) {
	r := &request{status: &newEstate(0).status}
	r.health = health.NewIndex(r.status)
	for want, e := range map[string]api.Event{
		"/locations/payments m1":      {Kind: "item-suspended", Group: "banking", Subject: apitypes.EventSubject{Kind: "location", Name: "payments", Message: "m1"}},
		"/ports/warehouse":            {Kind: "port-stopped", Subject: apitypes.EventSubject{Kind: "port", Name: "warehouse"}},
		"/nodes/node-a":               {Kind: "node-left", Node: "node-a"},
		"/deployments?application=hr": {Kind: "deployed", Application: "hr"},
		"":                            {Kind: "port-stopped", Subject: apitypes.EventSubject{Kind: "port", Name: "removed"}},
	} {
		row := r.eventRow(e)
		if got := strings.TrimSpace(row.Page + " " + row.Message); got != want {
			t.Errorf("%+v: got %q, want %q", e, got, want)
		}
	}
}

func TestTextIsWordedForPeople(t *testing.T) {
	for text, want := range map[string]string{
		"http://erp returned 500":                 "http://erp returned 500",
		"a.csv has the date 2026-03-01T12:00:00Z": "a.csv has the date 2026-03-01T12:00:00Z",
		"port erp is failing":                     "Port erp is failing",
		"waiting since 2026-03-01T12:00:00Z":      "Waiting since 2026-03-01 13:00:00 CET",
	} {
		if got := capitalize(readable(text, time.FixedZone("CET", 3600))); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// outage is an estate whose only port went down at noon UTC.
type outage struct{ *estate }

func (outage) Status(ctx context.Context) (*api.Status, error) {
	noon := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	s := &api.Status{Cluster: api.ClusterStatus{Quorum: true}, SendPorts: []api.PortStatus{{Name: "erp-inbox", Down: true, DownSince: &noon}}}
	s.Attention = alerts.With(s, alerts.Facts{Zone: alerts.ZoneFrom(ctx)})
	return s, nil
}

func TestPhoneInAnotherTimeZone(t *testing.T) {
	b := chromium.Start(t)
	b.Call("Emulation.setTimezoneOverride", map[string]any{"timezoneId": "Asia/Tokyo"}, nil)
	b.Open(serveBackend(t, outage{newEstate(0)}) + "/ports/erp-inbox")
	b.Emulate("light", 390, 844)
	for _, text := range []string{"down since 2026-03-01 21:00:00", "2026-03-01 21:00:00 JST"} {
		b.Await(fmt.Sprintf("content.innerText.includes(%q)", text))
	}
	b.Await("document.querySelector('.chart .bar title').textContent.includes('JST')")
	b.Await("content.offsetTop < 80")
	b.Run("more.click()")
	b.Await("live.checkVisibility()")

	b.Run(`for (const [type, clientX] of [["pointerdown", 200], ["pointerup", 250]]) {
		document.querySelector(".chart").dispatchEvent(new PointerEvent(type, {clientX, bubbles: true}));
	}`)
	b.Await("document.querySelector('[name=until]').value !== '' && document.querySelector('.chart .bar').children.length < 20")
}

func TestCommandsAndSettingsAreShownAsCode(t *testing.T) {
	got := prose("run `fairlead status`; `keep: cluster` helps; no column `a`")
	if want := "run <code>fairlead status</code>; <code>keep: cluster</code> helps; no column `a`"; string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
