package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestDeployNoticesOmittedFiles(t *testing.T) {
	const withValues = `ci\app.yaml + ci\values\p.yaml + --set`
	for name, tt := range map[string]struct {
		running, empty, flags, answer, removals, want string
		deploys                                       bool
	}{
		"script":            {running: withValues, want: `omits ci\values\p.yaml,`, deploys: true},
		"terminal":          {running: withValues, answer: "n", want: "omits", deploys: true},
		"values given":      {running: withValues, answer: "n", flags: "--values values/p.yaml", deploys: true},
		"values never used": {running: "old.yaml", answer: "n", want: "uses the default values", deploys: true},
		"placeholder":       {running: "app.yaml", empty: "todo.yaml", want: "skipping todo.yaml", deploys: true},
		"truncated":         {running: "app.yaml + routes.yaml", empty: "routes.yaml", want: "routes.yaml is empty, and"},
		"truncated name":    {running: "app.yaml + hosts.yaml", empty: "app.yaml", want: "application orders was deployed from"},
		"renamed":           {running: "app.yaml", empty: "ports.yaml", removals: `"out"`, want: "would remove 1 endpoint"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			must(os.Mkdir("values", 0o700))
			write(t, "app.yaml", "application: orders")
			write(t, "hosts.yaml", "hosts: {}")
			write(t, "values/p.yaml", "base_directory: /srv")
			if tt.empty != "" {
				write(t, tt.empty, "")
			}
			var deployed atomic.Bool
			node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Content-Type", "application/json")
				switch r.Method + " " + r.URL.Path {
				case "GET /v1/applications":
					fmt.Fprint(w, `[{"name": "orders"}]`)
				case "GET /v1/applications/orders/deployments":
					fmt.Fprintf(w, `[{"name": %q}]`, tt.running)
				case "POST /v1/deployments":
					var request api.DeployRequest
					must(json.NewDecoder(r.Body).Decode(&request))
					deployed.Store(!request.DryRun)
					fmt.Fprintf(w, `{"version": 2, "changed": true, "removals": [%s]}`, tt.removals)
				default:
					fmt.Fprint(w, `[]`)
				}
			}))
			defer node.Close()
			env := environment{in: strings.NewReader(tt.answer), terminal: true, keyboard: tt.answer != ""}
			r := fairleadIn(t, env, strings.Fields("deploy . --address "+node.URL+" "+tt.flags)...)
			// An empty want occurs once only in empty output.
			if strings.Count(r.err, tt.want) != 1 || deployed.Load() != tt.deploys {
				t.Errorf("deployed %t with %+v, want %t with %q once", deployed.Load(), r, tt.deploys, tt.want)
			}
		})
	}
}

func TestAFileThatLosesItsContentIsNotSkipped(t *testing.T) {
	t.Chdir(t.TempDir())
	c := &cli{env: environment{err: &strings.Builder{}}}
	for i, content := range []string{"# later\n", "routes: []", ""} {
		write(t, "routes.yaml", content)
		if got := c.skipEmpty("routes.yaml"); got != (i == 0) {
			t.Errorf("%q: skipped %t", content, got)
		}
	}
}
