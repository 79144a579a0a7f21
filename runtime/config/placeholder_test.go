package config

import (
	"strings"
	"testing"
)

// testPlacing has the properties that determine a file's destination.
const testPlacing = `{
  "type": "object", "additionalProperties": false, "required": ["directory"],
  "properties": {
    "directory": {"type": "string", "examples": ["{{fairlead.id}}.xml"]},
    "name": {"type": "string", "default": "{{fairlead.id}}", "examples": ["{{fairlead.id}}.xml"]},
    "subjects": {"type": "array", "items": {"type": "string", "examples": ["{{fairlead.id}}"]}},
    "done_file": {"type": "string", "examples": ["{{name}}.done"]},
    "comment": {"type": "string"},
    "if_exists": {"type": "string", "enum": ["replace", "fail"], "default": "replace"},
    "latest_only": {"type": "boolean", "default": false, "x-fairlead-latest-only": "name if_exists=replace"}
  }
}`

const placing = `
hosts:
  intake: {clustered: true}
receive_locations:
  orders:
    host: intake
    adapter: ftp
    endpoint: {address: "ftp.example:21"}
    to: [archive]
send_ports:
  archive:
    host: intake
    adapter: disk
    endpoint: {directory: /out, `

func TestCollidingNamesAreRejected(t *testing.T) {
	const at = `app.yaml:13:39: send_ports.archive.endpoint.`
	const remedy = `; add {{fairlead.id}} or another placeholder; to keep only the latest message, set latest_only: true`
	for _, c := range []struct {
		name, endpoint string
		want           string // the one finding, if any
	}{
		{"macro of the source's name", `name: "%SourceFileName%"`, at + `name: %SourceFileName% is not a Fairlead placeholder and would be used literally; use {{ftp.name}}`},
		{"macro in other letters", `name: "x-%messageid%.xml"`, at + `name: %messageid% is not a Fairlead placeholder and would be used literally; use {{fairlead.id}}`},
		{"macro beside a placeholder", `name: "{{fairlead.id}}-%time%"`, at + `name: %time% is not a Fairlead placeholder and would be used literally; use {{now:150405}}`},
		{"unknown macro", `name: "%TEMP%"`, at + `name: %TEMP% is not a Fairlead placeholder and would be used literally; use a placeholder such as {{fairlead.id}}.xml, or ${env:NAME} for an environment variable`},
		{"macro in a list", `subjects: ["%MessageID%"]`, `app.yaml:13:44: send_ports.archive.endpoint.subjects[0]: %MessageID% is not a Fairlead placeholder and would be used literally; use {{fairlead.id}}`},
		{"macro where other placeholders are known", `done_file: "%SourceFileName%.ok"`, `app.yaml:13:44: send_ports.archive.endpoint.done_file: %SourceFileName% is not a Fairlead placeholder and would be used literally; use a form such as {{name}}.done`},
		{"macro in a text that is no template", `comment: "%SourceFileName%"`, ""},
		{"percent-encoded characters", `name: "{{ftp.name}}%C3%A4%FCber%20x%", if_exists: fail`, ""},
		{"one name for all", `name: payments.xml`, at + `name: "payments.xml" is the same for all messages: each would overwrite the previous one` + remedy},
		{"one name for all, in words", `name: payments.xml, if_exists: replace`, at + `name: "payments.xml" is the same for all messages: each would overwrite the previous one` + remedy},
		{"one name for all, wanted", `name: payments.xml, latest_only: true`, ""},
		{"one name that is not replaced", `name: payments.xml, if_exists: fail`, ""},
		{"one name of the environment", `name: "${env:TARGET}"`, ""},
		{"one name for a time", `name: "{{now:20060102}}.xml", if_exists: replace`, `warning: ` + `send_ports.archive.endpoint.name: "{{now:20060102}}.xml" is the same for messages sent at the same time: each would overwrite the previous one` + remedy},
		{"confirmed without need", `latest_only: true, if_exists: fail`, `warning: send_ports.archive.endpoint.latest_only: has no effect with if_exists: fail; remove it`},
	} {
		t.Run(c.name, func(t *testing.T) {
			facts := testFacts()
			facts.Adapters["disk"] = AdapterFacts{SendSchema: []byte(testPlacing)}
			d, err := ParseDeployment("app.yaml", file(placing+c.endpoint+"}\n"), facts)
			if warning, ok := strings.CutPrefix(c.want, "warning: "); ok {
				if err != nil || len(d.Warnings) != 1 || !strings.HasSuffix(d.Warnings[0].String(), warning) {
					t.Errorf("got %v and error %v, want the warning %s", d, err, warning)
				}
				return
			}
			if c.want == "" {
				wantFindings(t, err)
				return
			}
			wantFindings(t, err, c.want)
		})
	}
}

// A unique directory prevents collisions just as a unique name does.
func TestFixedNameInPerMessageDirectory(t *testing.T) {
	facts := testFacts()
	facts.Adapters["disk"] = AdapterFacts{SendSchema: []byte(testPlacing)}
	text := strings.Replace(placing, "/out", `"/out/{{ftp.name}}"`, 1) + "name: payments.xml, if_exists: replace}\n"
	_, err := ParseDeployment("app.yaml", file(text), facts)
	wantFindings(t, err)
	text = strings.Replace(placing, "/out", `"/out/{{now:2006}}"`, 1) + "name: payments.xml}\n"
	if _, err := ParseDeployment("app.yaml", file(text), facts); err == nil || !strings.Contains(err.Error(), "is the same for all messages") {
		t.Errorf("in a directory of the year: got %v, want an error", err)
	}
}

// A deployment that predates a rule gets that rule's finding and no others.
func TestReconsiderAppliesNewRules(t *testing.T) {
	facts := testFacts()
	facts.Nodes = nil
	facts.Adapters["disk"] = AdapterFacts{SendSchema: []byte(testPlacing)}
	delete(facts.Adapters, "ftp") // not installed on this node
	found, err := Reconsider("app.yaml", file(placing+"name: payments.xml}\n"), facts)
	if err != nil {
		t.Fatal(err)
	}
	if len(found) != 1 || found[0].Path != "send_ports.archive.endpoint.name" {
		t.Errorf("got %v, want the name alone", found)
	}
}
