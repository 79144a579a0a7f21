package alerts

import (
	"strings"
	"testing"
)

func TestAlertUnescapesAPartnersError(t *testing.T) {
	a := alertsAfter(portDown, func(s *site) { s.out.LastError = `401: "{\"error\":\"expired\"}"` })[0]
	if want := "401: error: expired;"; !strings.HasPrefix(a.Cause, want) || !strings.Contains(a.Text, want) {
		t.Errorf("got cause %q and text %q, want %q in both", a.Cause, a.Text, want)
	}
}

func TestSourceNameWithoutAFolder(t *testing.T) {
	for identity, want := range map[string]string{
		"http:///":       "HTTP requests to /",
		"http:///orders": "HTTP requests to /orders",
		"mllp://":        "its mllp source",
		"sftp://bank":    "sftp://bank",
	} {
		if got := SourceName(identity, ""); got != want {
			t.Errorf("%s: got %q, want %q", identity, got, want)
		}
	}
}
