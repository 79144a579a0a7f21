package web

import (
	"net/http"
	"strings"
	"testing"
)

func TestTheConsoleServesTheManual(t *testing.T) {
	for path, says := range map[string]string{
		"/":                                    `href="/manual/"`,
		"/manual/":                             `href="tutorial.html"`,
		"/manual/how-to/retries.html":          `action="../search.html"`,
		"/manual/search.html?q=refused+logins": `href="how-to/retries.html#refused-logins"`,
		"/manual/images/cluster.svg":           "<svg",
	} {
		w := get(t, &node{}, path)
		if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), says) || w.Header().Get("Content-Security-Policy") != policy {
			t.Errorf("%s: %d, want a page with %q and the console's policy", path, w.Code, says)
		}
	}
	if w := get(t, &node{}, "/manual/missing.html"); w.Code != http.StatusNotFound {
		t.Errorf("a missing page: %d", w.Code)
	}
}
