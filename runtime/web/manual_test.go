package web

import (
	"io/fs"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/control/manual"
)

// Alerts link to the heading of their type, which package alerts checks.
func TestHelpLinksLeadToTheirPassages(t *testing.T) {
	m, err := manual.Load()
	if err != nil {
		t.Fatal(err)
	}
	targets := []string{"reference/alerts#no-quorum", "reference/adapters/steps#transform"}
	adapters, _ := filepath.Glob("../../plugins/*/main.go")
	for _, main := range adapters {
		if name := filepath.Base(filepath.Dir(main)); name != "steps" {
			targets = append(targets, "adapters/"+name+"#properties")
		}
	}
	known := len(targets)
	templates, _ := fs.Glob(files, "templates/*.html")
	for _, name := range templates {
		text, _ := fs.ReadFile(files, name)
		for _, match := range regexp.MustCompile(`(?:template "help"|manual) "([^"]+)"`).FindAllSubmatch(text, -1) {
			targets = append(targets, string(match[1]))
		}
	}
	if len(adapters) == 0 || len(targets) == known {
		t.Fatal("found no adapters or no links")
	}
	for _, target := range targets {
		if !m.Has(target) {
			t.Errorf("the manual has no %s", target)
		}
	}
}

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
