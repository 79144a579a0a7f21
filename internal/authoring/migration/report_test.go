package migration

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/authoring/bindings"
)

func TestInputStaysText(t *testing.T) {
	const name = `"><i>Orders & more</i>`
	list, notes := []string{name}, []bindings.Note{{File: name, Of: name, Text: name}, {File: name, Of: name, Text: name, Incomplete: true}}
	r := &Report{Application: name, Grants: list, Problems: list, Result: &bindings.Result{
		Notes: notes, Errors: list, Secrets: []bindings.Secret{{Name: name, For: name}},
		Endpoints: []bindings.Endpoint{{Of: name, Lacks: list, Unreached: true}},
		Flows:     []bindings.Flow{{Name: name, Ports: list, Blockers: []int{1}}},
		Blockers:  []bindings.Blocker{{Rank: 1, Subject: name, Notes: notes}},
		Plan:      bindings.Plan{Work: []bindings.Work{{Title: name}}, Next: []int{1}},
		Programs:  []bindings.Program{{Orchestration: name, Calls: list, Code: list, Queues: []bindings.ProgramQueue{{Port: name, Task: name}}}},
	}}
	html, err := r.HTML()
	if text := string(html); err != nil || strings.Contains(text, "<i>") || !strings.Contains(text, "&lt;i&gt;Orders &amp; more") {
		t.Errorf("%v\n%s", err, html)
	}
}

func TestNewFlowsJoinEditedValuesDisabled(t *testing.T) {
	const edited = "variables:\n  a_enabled: true\n  a_directory: /mine # moved\n"
	got, err := addVariables([]byte(edited), []byte("variables: {a_enabled: true, b_enabled: true, a_directory: /a, b_directory: /b}"))
	if err != nil || string(got) != edited+"  b_enabled: false # added by a later import\n  b_directory: /b # added by a later import\n" {
		t.Errorf("%v\n%s", err, got)
	}
}
