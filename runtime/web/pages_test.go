package web

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

var tags = regexp.MustCompile(`(<[^>]*>|\s)+`)

func TestPagesShowTheirData(t *testing.T) {
	h := handlerOf(t, newEstate(0), api.Options{})
	for page, texts := range map[string][]string{
		"/":                         {"2 things need attention", "payments sftp location · node-c 2 suspended", "14 waiting", "5.2/s", "Healthy endpoints 12 of 14"},
		"/?trouble=on":              {"bank-swift", "!supplier-orders"},
		"/?view=hosts":              {"3 ports · node-c 1 in trouble"},
		"/locations/payments":       {"payments 2 suspended", "every 30s", "directory /outbox", "password ***", "taken over by node-c (death)", "deployment 2", "!supplier-orders"},
		"/locations/payments?steps": {"2. split xml", "2. split format xml path /Batch/Payment", "Only if", "files maps/pain.xsl", "is sent to rejects", "!steps[0]"},
		"/ports/bank-sepa":          {"1. pgp action encrypt", "A message that fails is suspended"},
		"/ports?find=REFUSED":       {"bank-swift", "!bank-sepa"},
		"/nodes":                    {"node-b takes over edi, mail", "Host banking stops", "!takes over banking"},
		"/routes?only=1&location=payments&properties=a+%3D+b": {"swift", "matches map[a:b]"},
		"/routes?location=payments&properties=a":              {"write NAME=VALUE"},
		"/alerts":                                             {"Retrying automatically.", "!fairlead "},
	} {
		got := tags.ReplaceAllString(browse(t, h, "audit", page).Body.String(), " ")
		for _, text := range texts {
			if absent, unwanted := strings.CutPrefix(text, "!"); strings.Contains(got, absent) == unwanted {
				t.Errorf("%s: want %q in %.3000s", page, text, got)
			}
		}
	}
}

func TestUnknownPathIsAPageOnlyForBrowsers(t *testing.T) {
	h := handlerOf(t, newEstate(0), api.Options{})
	for path, want := range map[string]string{"/missing": "text/html", "/ports/missing": "text/html", "/v1/missing": "application/problem+json"} {
		if w := browse(t, h, "audit", path); w.Code != http.StatusNotFound || !strings.HasPrefix(w.Header().Get("Content-Type"), want) {
			t.Errorf("%s: %d %s", path, w.Code, w.Header().Get("Content-Type"))
		}
	}
}

func TestLargeDeploymentKeepsPagesSmall(t *testing.T) {
	h := handlerOf(t, newEstate(500), api.Options{})
	for _, page := range append(estatePages, "/?view=endpoints") {
		if w := browse(t, h, "anna", page); w.Code != http.StatusOK || w.Body.Len() > 256<<10 {
			t.Errorf("%s: status %d, %d KiB", page, w.Code, w.Body.Len()>>10)
		}
	}
	if body := browse(t, h, "anna", "/").Body.String(); !strings.Contains(body, "25 locations") {
		t.Error("the diagram is not grouped by host")
	}
}

// BenchmarkPages renders each page for 1,000 endpoints.
func BenchmarkPages(b *testing.B) {
	h := handlerOf(b, newEstate(500), api.Options{})
	for _, page := range append(estatePages, "/?view=endpoints") {
		b.Run(page, func(b *testing.B) {
			for b.Loop() {
				browse(b, h, "anna", page)
			}
		})
	}
}
