package config

import (
	"fmt"
	"strings"
	"testing"
)

const variableFlow = `
variables: {server: test, count: 3, ports: [erp], every: 2 min, password: hunter22}
receive_locations:
  orders:
    adapter: ftp
    endpoint: {address: "${var:server}:2${var:count}", connections: "${var:count}", password: "${var:password}", user: "$${var:x}${secret:${var:server}}"}
    schedule: {every: "${var:every}"}
    to: ${var:ports}
send_ports:
  erp: {adapter: queue, endpoint: {broker: b}}
`

func parseWithValues(source, values string, facts Facts) (*Deployment, error) {
	m, err := Merge([]Part{{Name: "app.yaml", Data: file(source)}, {Name: "values.yaml", Data: file(values), Overlay: true}}, nil)
	if err != nil {
		return nil, err
	}
	return ParseDeployment(m.Name, m.Data, facts)
}

func TestVariablesAndTheDefaultHostLeaveNoTrace(t *testing.T) {
	for values, server := range map[string]string{"": "test", "# none\n": "test", "variables:\n": "test", "variables: {server: live}": "live"} {
		d, err := parseWithValues(variableFlow+"base_directory: /srv\n", values, testFacts())
		if err != nil {
			t.Fatal(err)
		}
		l := d.ReceiveLocations["orders"]
		got := fmt.Sprintln(asJSON(t, l.Endpoint), l.Schedule.Every.D(), l.To, l.Host, d.Hosts["main"].Clustered)
		if want := fmt.Sprintf(`{"address":"%s:23","connections":3,"password":"hunter22","user":"$${var:x}${secret:%[1]s}"} 2m0s [erp] main true`+"\n", server); got != want {
			t.Errorf("got %swant %s", got, want)
		}
	}
}

func TestMistakesWithVariablesAndDefaults(t *testing.T) {
	for values, want := range map[string]string{
		"variables: {sever: live}":                                "values.yaml:1:20: variables.sever: is not declared in the deployment; did you mean server?",
		"variables: {password: }":                                 "variable password has no value",
		"variables: {every: }":                                    "variable every has no value",
		"send_ports: {erp: {rate: '${var:cuont}'}}":               `there is no variable "cuont"; did you mean count?`,
		"send_ports: {erp: {rate: 'a${var:ports}'}}":              "cannot be part of a string",
		"application: ${var:server}":                              "not a valid name",
		"base_directory: srv":                                     "not an absolute path",
		"hosts: {main: {standby: cold}}":                          "hosts.main.clustered: is missing",
		"hosts: {h: {}}\nreceive_locations: {orders: {host: h2}}": "send_ports.erp.host: is missing",
		"variables: {password: '${var:server}'}":                  "cannot refer to another variable",
		"variables: {password: " + strings.Repeat("x", 100_000) + "}\nsend_ports: {erp: {rate: '" + strings.Repeat("${var:password}", 99) + "'}}": "expand the deployment beyond",
	} {
		if _, err := parseWithValues(variableFlow, values, testFacts()); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.60s: got %.500v, want %s", values, err, want)
		}
	}
}

func TestRedactedHidesVariables(t *testing.T) {
	out, err := Redacted("app.yaml", file(variableFlow), testFacts().Adapters)
	if err != nil || strings.Contains(string(out), "hunter22") {
		t.Errorf("got %s, %v", out, err)
	}
}

func folderFacts() Facts {
	facts := testFacts()
	for _, name := range []string{"file", "sftp"} {
		schema := fmt.Appendf(nil, `{"type": "object", "x-fairlead-context": ["%s.name"], "properties": {
			"directory": {"type": "string", "x-fairlead-local-path": %v}, "name": {"type": "string", "examples": ["{{fairlead.id}}"]}}}`, name, name == "file")
		facts.Adapters[name] = AdapterFacts{ReceiveSchema: schema, SendSchema: schema}
	}
	facts.Adapters["steps"] = AdapterFacts{Steps: []StepFacts{{Name: "set", Schema: []byte(`{"type": "object"}`), Context: []string{"custom."}}}}
	return facts
}

const folderFlow = `
receive_locations:
  in: {adapter: sftp, endpoint: {directory: remote}}
send_ports:
  out: {adapter: file, endpoint: {directory: /out}}
routes: [{to: [out]}]
`

func TestBaseDirectoryAppliesToRelativeLocalPaths(t *testing.T) {
	for _, c := range [][3]string{{"/srv/", "./out", "/srv/out"}, {`D:\edi`, "out", `D:\edi\out`}, {"/srv", "/out", "/out"}, {"/srv", "${env:A}/b", "${env:A}/b"}} {
		d, err := parseWithValues(folderFlow, fmt.Sprintf("base_directory: %q\nsend_ports: {out: {endpoint: {directory: %q}}}", c[0], c[1]), folderFacts())
		if err != nil {
			t.Fatal(err)
		}
		if local, remote := d.SendPorts["out"].Endpoint["directory"], d.ReceiveLocations["in"].Endpoint["directory"]; local != c[2] || remote != "remote" {
			t.Errorf("%q: got %s and %s", c, local, remote)
		}
	}
}

func TestUnsetPropertiesAreReported(t *testing.T) {
	route := func(when string) string { return "routes: [{to: [out], when: '" + when + "'}]\n" }
	const undeclared, step = "receive_locations: {in: {adapter: ftp, endpoint: {address: a}}}", "{steps: [{step: set}]}}"
	for values, want := range map[string]string{
		route(`context["sftp.nmae"] == ""`):                                        `"sftp.nmae"; did you mean sftp.name?`,
		route(`"a" in context["sftp.name"].split(".")`):                            "",
		route(`"custom.a" in context`) + "send_ports: {out: " + step:               `"custom.a"`,
		route(`"custom.a" in context`) + "receive_locations: {in: " + step:         "",
		route(`"any.thing" in context`) + undeclared:                               "",
		route(`"file.name" in context`) + undeclared:                               `"file.name"`,
		"send_ports: {out: {endpoint: {name: '{{file.name}}'}}}":                   `"file.name"; did you mean sftp.name?`,
		"send_ports: {out: {endpoint: {name: '{{filename}}{{fairlead.id}}'}}}":     "",
		`send_ports: {out: {steps: [{step: set, when: '"custom.a" in context'}]}}`: `"custom.a"`,
	} {
		d, err := parseWithValues(folderFlow, values, folderFacts())
		if err != nil {
			t.Fatal(err)
		}
		if (len(d.Warnings) == 0) != (want == "") || !strings.Contains(fmt.Sprint(d.Warnings), want) {
			t.Errorf("%s: got %v, want %q", values, d.Warnings, want)
		}
	}
}

func TestSetKeepsTheTextOfAStringVariable(t *testing.T) {
	for value, want := range map[string]string{"0474915": "0474915", "1.10": "1.10", "true": "true", "order #7": "order #7", `"a b"`: "a b"} {
		m, err := Merge([]Part{{Name: "app.yaml", Data: file(variableFlow)}}, []string{"variables.password=" + value, "variables.count=4"})
		if err != nil {
			t.Fatal(err)
		}
		d, err := ParseDeployment(m.Name, m.Data, testFacts())
		if err != nil {
			t.Fatal(err)
		}
		if got := d.ReceiveLocations["orders"].Endpoint["password"]; got != want {
			t.Errorf("got %v, want %s", got, want)
		}
	}
}

func TestMergeKeepsTheSpellingOfNumbers(t *testing.T) {
	const source = "variables:\n  a: 0474915\n  b: 1e3\n  c: 1.0\n"
	m, err := Merge([]Part{{Name: "app.yaml", Data: []byte(source)}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if string(m.Data) != source {
		t.Errorf("got %s", m.Data)
	}
}
