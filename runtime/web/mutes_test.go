package web

import (
	"regexp"
	"strings"
	"testing"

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
