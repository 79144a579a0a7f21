package api

import (
	_ "embed"
	"io"
	"net/http"
)

// openAPI is generated ahead of time, because its descriptions come from Go comments.
//
//go:embed openapi.yaml
var openAPI string

func serveOpenAPI(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/yaml")
	_, _ = io.WriteString(w, openAPI)
}
