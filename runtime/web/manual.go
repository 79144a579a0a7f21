package web

import (
	"errors"
	"io/fs"
	"net/http"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/manual"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

const manualPath = "/manual/"

// manualLink returns the address of a topic, which may have an anchor.
func manualLink(target string) string { return manualPath + manual.Href(target) }

// serveManual needs nothing from the cluster, so it also works during an outage.
func (p *pages) serveManual(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Security-Policy", policy)
	w.Header().Set("Referrer-Policy", "no-referrer")
	m, err := manual.Load()
	if err == nil {
		err = m.Serve(w, r, r.PathValue("file"))
	}
	if err == nil {
		return
	}
	failure := routes.Failure{Status: http.StatusNotFound, Text: "The manual has no page " + r.URL.Path + ". It covers only the built-in adapters and steps."}
	if !errors.Is(err, fs.ErrNotExist) {
		p.log.Error("cannot render the manual", "path", r.URL.Path, "error", err)
		failure = routes.Failure{Status: http.StatusInternalServerError, Text: renderFailed}
	}
	p.write(w, "problem", failure.Status, view{Title: http.StatusText(failure.Status), Page: failure, zone: time.UTC})
}
