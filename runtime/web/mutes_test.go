package web

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/pastevent"
	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestMuteFormOffersOnlyObjectsInScope(t *testing.T) {
	h := handlerOf(t, newEstate(0), api.Options{})
	option := regexp.MustCompile(`<option>([^<]+)`)
	for kind, want := range map[string]string{"host": "mail", "port": "accounting", "application": "", "node": ""} {
		_, form, _ := strings.Cut(browse(t, h, "mail-team", "/alerts?kind="+kind).Body.String(), `id="mute"`)
		var names []string
		for _, found := range option.FindAllStringSubmatch(form, -1) {
			names = append(names, found[1])
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%s: got %q, want %q", kind, got, want)
		}
	}
}

func TestAnAlertAboutAPastEventHasAButton(t *testing.T) {
	e := newEstate(0)
	e.status.ReceiveLocations[0].Warning = pastevent.Warning(time.Now(), "an order was refused")
	e.status.Attention = alerts.With(&e.status, alerts.Facts{})
	h := handlerOf(t, e, api.Options{})
	for token, want := range map[string]bool{"night": true, "mail-team": false} {
		if got := strings.Contains(browse(t, h, token, "/alerts").Body.String(), `data-post="/v1/alerts/acknowledge"`); got != want {
			t.Errorf("%s: has the button: %t, want %t", token, got, want)
		}
	}
}
