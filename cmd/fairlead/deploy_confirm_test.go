package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// removingCommands maps the commands that can remove endpoints to their arguments.
var removingCommands = map[string]string{
	"fairlead deploy": ".", "fairlead application rollback": "billing", "fairlead application remove": "billing",
}

func TestRemovalsAreShownAndConfirmedOnATerminal(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "app.yaml", "hosts: {}\n")
	applied := make(chan api.DeployRequest, 10)
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if r.URL.Path == "/v1/applications" {
			fmt.Fprint(w, `[{"name": "billing"}]`)
			return
		}
		if r.Method == http.MethodGet {
			fmt.Fprint(w, `[{"version": 7}, {"version": 6}]`)
			return
		}
		var request api.DeployRequest
		if must(json.NewDecoder(r.Body).Decode(&request)); !request.DryRun {
			applied <- request
		}
		fmt.Fprint(w, `{"version": 8, "changed": true, "differences": ["send port erp: removed"], "removals": ["send port erp"]}`)
	}))
	defer node.Close()
	for command, args := range removingCommands {
		for _, test := range []struct {
			name, flag, answer string
			terminal, applies  bool
		}{
			{name: "script", applies: true},
			{name: "agreed", terminal: true, answer: "y\n", applies: true},
			{name: "declined", terminal: true, answer: "\n"},
			{name: "yes", terminal: true, flag: "--yes", applies: true},
		} {
			env := environment{
				in: strings.NewReader(test.answer), terminal: test.terminal, keyboard: test.terminal,
				getenv: func(name string) string { return map[string]string{addressEnv: node.URL}[name] },
			}
			r := fairleadContext(t.Context(), env, strings.Fields(command + " " + args + " " + test.flag)[1:]...)
			asked := strings.Contains(r.err, "[y/N]")
			if (len(applied) == 1) != test.applies || (r.code == exitOK) != test.applies || asked != (test.answer != "") || strings.Count(r.out+r.err, "erp: removed") != 1 {
				t.Fatalf("%s, %s: %d changes, result %+v", command, test.name, len(applied), r)
			}
			if !test.applies {
				continue
			}
			if base := (<-applied).Base; asked && (base == nil || *base != 7) {
				t.Errorf("%s is not limited to the version that the user has reviewed", command)
			}
		}
	}
}
