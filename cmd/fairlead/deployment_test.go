package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestApplicationCommandsWithoutAName(t *testing.T) {
	for _, test := range []struct {
		applications, command, want string
		restores                    bool
	}{
		{"default", "rollback", "Rollback of application default", true},
		{"orders", "rollback", "Rollback of application orders", true},
		{"orders", "rollback orders 6", "Rollback of application orders", true},
		{"default orders", "rollback", "Rollback of application", true},
		{"hr orders", "rollback", "several applications (hr, orders)", false},
		{"default orders", "rollback orders 6", "Rollback of application orders", true},
		{"orders", "history", "orders.yaml", false},
		{"default orders", "history", "showing application default", false},
		{"orders", "show", "the file of orders", false},
		{"hr orders", "show", "several applications (hr, orders)", false},
	} {
		var applications []api.Application
		for name := range strings.FieldsSeq(test.applications) {
			applications = append(applications, api.Application{Name: name})
		}
		var restored atomic.Bool
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			switch r.URL.Path {
			case "/v1/applications":
				must(json.NewEncoder(w).Encode(applications))
			case "/v1/applications/orders/deployments":
				fmt.Fprint(w, `[{"version": 7, "name": "orders.yaml"}, {"version": 6}]`)
			case "/v1/deployments":
				fmt.Fprint(w, `[{"version": 5}]`)
			case "/v1/version":
				fmt.Fprint(w, `{}`)
			case "/v1/deployments/7":
				fmt.Fprint(w, `{"source": "the file of orders"}`)
			default:
				var request api.DeployRequest
				_ = json.NewDecoder(r.Body).Decode(&request)
				restored.Store(!request.DryRun)
				fmt.Fprintf(w, `{"version": 8, "changed": true, "application": %q}`, strings.TrimSpace(strings.TrimPrefix(test.applications, "default")))
			}
		}))
		env := environment{in: strings.NewReader(""), getenv: func(name string) string { return map[string]string{addressEnv: node.URL}[name] }}
		r := fairleadContext(t.Context(), env, strings.Fields("application "+test.command)...)
		node.Close()
		if !strings.Contains(r.out+r.err, test.want) || restored.Load() != test.restores {
			t.Errorf("%s with %s: restored %t, result %+v; want %q", test.command, test.applications, restored.Load(), r, test.want)
		}
	}
}
