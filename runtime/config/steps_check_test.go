package config

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/steps/checkwarning"
)

const testCipher = `{
  "type": "object", "additionalProperties": false, "required": ["action"],
  "properties": {
    "action": {"type": "string", "enum": ["open", "seal"]},
    "keys": {"type": "array", "items": {"type": "object", "properties": {"name": {"type": "string"}, "key": {"type": "string", "writeOnly": true}}}},
    "max_size": {"type": "integer"},
    "every": {"type": "string"},
    "run": {"type": "array", "items": {"type": "string"}, "x-fairlead-command": true},
    "labels": {"type": "object"}
  }
}`

const testFolder = `{
  "type": "object",
  "properties": {
    "directory": {"type": "string", "examples": ["{{now:2006}}"]},
    "name": {"type": "string", "default": "{{fairlead.id}}", "examples": ["{{fairlead.id}}.xml"]},
    "if_exists": {"type": "string", "default": "replace"}
  }
}`

func stepFacts() Facts {
	f := testFacts()
	f.Secrets, f.Files = []string{"key"}, FilesIn(map[string][]byte{"a.xsl": []byte("<a/>"), "bad.xsl": []byte("<")}, errors.New("does not exist"))
	f.Adapters["folder"] = AdapterFacts{SendSchema: []byte(testFolder)}
	f.Adapters["kit"] = AdapterFacts{
		Steps: []StepFacts{
			{Name: "cipher", Schema: []byte(testCipher)},
			{Name: "split", Schema: []byte(`{}`), Splits: true},
			{Name: "extract", Schema: []byte(`{}`), Context: []string{"custom.", "xml.message_type"}},
		},
		CheckStep: func(_ context.Context, _ string, properties []byte, files map[string][]byte) ([]Problem, error) {
			if string(files["bad.xsl"]) == "<" {
				return []Problem{{Problem: "bad.xsl is not XML"}}, nil
			}
			if strings.Contains(string(properties), "slow") {
				return []Problem{{Problem: checkwarning.Prefix + "not compiled"}}, nil
			}
			if strings.Contains(string(properties), "hunter2") {
				return []Problem{{Property: "keys.0.key", Problem: "hunter2 is not a key"}}, nil
			}
			return nil, nil
		},
	}
	return f
}

// withStepKeys adds one line of keys to the location and the port, and more ports.
func withStepKeys(location, port, more string) string {
	return strings.NewReplacer("    to: [erp]\n", "    to: [erp]\n    "+location+"\n", "    adapter: queue\n", "    adapter: queue\n    "+port+"\n").Replace(goodDeployment) + more
}

func mustParseSteps(t *testing.T, text string) *Deployment {
	t.Helper()
	d, err := ParseDeployment("d.yaml", file(text), stepFacts())
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestStepFindings(t *testing.T) {
	t.Parallel()
	folder := func(name, keys, endpoint string) string {
		return "  " + name + ": {host: outbound, adapter: folder, " + keys + "endpoint: {" + endpoint + "}}\n"
	}
	toFolder := func(location, endpoint string) string {
		return strings.Replace(withStepKeys(location, "", folder("out", "", endpoint)), "[erp]", "[erp, out]", 1)
	}
	location := func(keys string) string { return withStepKeys(keys, "", "") }
	const split = "steps: [{step: split}]"
	for _, c := range []struct{ name, text, want string }{
		{"no settings", location("steps:\n      - step: split\n        with:"), ""},
		{"unknown step", location("steps: [{step: spilt}]"), `d.yaml:10:20: receive_locations.orders.steps[0].step: there is no step "spilt"|did you mean split?`},
		{"setting beside with", location("steps: [{step: split, format: xml}]"), "steps[0].format: unknown key|belong under with"},
		{"missing setting", location("steps: [{step: cipher}]"), "steps[0].with.action: is missing"},
		{"wrong setting", location("steps: [{step: cipher, with: {action: opn}}]"), "d.yaml:10:43: |steps[0].with.action"},
		{"missing secret", location("steps: [{step: cipher, with: {action: open, keys: [{key: '${secret:other}'}]}}]"), `with.keys[0].key: the cluster has no secret "other"`},
		{"literal secret", location("steps: [{step: cipher, with: {action: open, keys: [{key: abc}]}}]"), "warning|with.keys[0].key: is a secret stored in plain text"},
		{"secret in a problem", location("steps: [{step: cipher, with: {action: open, keys: [{key: hunter2}]}}]"), "with.keys[0].key: *** is not a key"},
		{"reference in when", location(`steps: [{step: split, when: 'location == "${env:A}"'}]`), "steps[0].when: a step allows references only under with"},
		{"files reach the step", location("steps: [{step: extract, files: [bad.xsl]}]"), "bad.xsl is not XML"},
		{"warning from the step", location("steps: [{step: extract, with: {slow: true}}]"), "(warning)|with: not compiled"},
		{"invalid condition", location("steps: [{step: split, when: 'size > 1'}]"), "steps[0].when: is not a valid expression"},
		{"too many", location("steps: [" + strings.Repeat("{step: extract},", MaxSteps+1) + "]"), "has 33 steps; the limit is 32"},
		{"split on a port", withStepKeys("", split, ""), "send_ports.erp.steps[0].step: step split splits messages"},
		{"on_bad_part alone", location("on_bad_part: fail_part"), "warning|has no effect: the location has no steps"},
		{"order_by", location("steps: [{step: extract}]\n    ordered: true\n    order_by: context['custom.a']"), "warning|order_by: cannot see custom.a"},
		{"property of a step", toFolder("steps: [{step: extract}]", "name: '{{xml.message_type}}{{fairlead.id}}'"), ""},
		{"misspelled property", toFolder("", "name: '{{xml.messagetype}}'"), "did you mean xml.message_type?"},
		{"one name for all parts", toFolder(split, "name: '{{ftp.name}}'"), "(error)|send_ports.out.endpoint.name|would overwrite|use {{filename}}"},
		{"one name for some parts", toFolder("steps: [{step: split, when: 'true'}]", "name: '{{ftp.name}}', if_exists: fail"), "warning|only one of them"},
		{"one name for failed parts", withStepKeys(split+"\n    on_bad_part: fail_part\n    failed_to: out", "", folder("out", "", "name: '{{ftp.name}}'")), "warning|would overwrite"},
		{"parts are named", toFolder(split, "name: '{{filename}}'"), ""},
		{"parts are numbered", withStepKeys(split, "backup: out", folder("out", "counters: [n], ", "name: '{{counter.n}}'")) + "counters: {n: {}}\n", ""},
		{"parts are renamed", toFolder(split, "name: '{{ftp.name}}', if_exists: rename"), ""},
		{"failed_to is a use", withStepKeys("failed_to: a", "failed_to: b", folder("a", "", "")+folder("b", "", "")), ""},
		{"unknown failed_to", location("failed_to: epr"), `failed_to: there is no send port "epr"`},
		{"failed_to is a regular port", location("failed_to: erp"), "warning|also gets the location's valid messages"},
		{"cycle", withStepKeys("", "failed_to: a", folder("a", "backup: erp, ", "")), "form a cycle: erp -> a -> erp"},
		{"steps on claim content", withStepKeys("", "claim_check: {port: a}", folder("a", "steps: [{step: extract}], ", "")), "send_ports.a.steps|no longer match its claim"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			var found Findings
			d, err := ParseDeployment("d.yaml", file(c.text), stepFacts())
			if err == nil {
				found = d.Warnings
			} else if !errors.As(err, &found) {
				t.Fatal(err)
			}
			matches := func(f Finding) bool {
				text := f.String() + " (" + string(f.Severity) + ")"
				return !slices.ContainsFunc(strings.Split(c.want, "|"), func(part string) bool { return !strings.Contains(text, part) })
			}
			if c.want == "" && len(found) > 0 || c.want != "" && !slices.ContainsFunc(found, matches) {
				t.Errorf("got %v, want %q", found, c.want)
			}
		})
	}
}

func TestStepSettingsAreNormalizedBySchema(t *testing.T) {
	t.Parallel()
	d := mustParseSteps(t, withStepKeys("steps: [{step: cipher, timeout: 2 minutes, with: {action: open, max_size: 1KiB, every: 1 day, labels: {a.b: 1}}}]", "", ""))
	const want = `[{"step":"cipher","with":{"action":"open","every":"1 day","labels":{"a.b":1},"max_size":1024},"timeout":"2m0s"}]`
	if got := asJSON(t, d.ReceiveLocations["orders"].Steps); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestOwnerNeedsThePluginsOfItsPortsSteps(t *testing.T) {
	t.Parallel()
	sum := strings.Repeat("a", 64)
	data, err := mustParseSteps(t, withStepKeys("", "steps: [{step: extract}]", "adapters: {kit: {sha256: ["+sum+"]}}\n")).Encode()
	if err != nil {
		t.Fatal(err)
	}
	d, err := DecodeDeployment(data)
	if err != nil {
		t.Fatal(err)
	}
	if g := d.Groups()[0]; !slices.Equal(g.Adapters, []string{"ftp", "kit"}) || !slices.Equal(g.Pins["kit"], []string{sum}) {
		t.Errorf("got adapters %v and pins %v, want ftp and the pinned kit", g.Adapters, g.Pins)
	}
}

func TestStepSecretsAreNeverShown(t *testing.T) {
	t.Parallel()
	const secret = "steps: [{step: cipher, with: {action: open, keys: [{name: bank, key: canary}], run: [a, canary]}}]"
	text := withStepKeys(secret, secret, "")
	d := mustParseSteps(t, text)
	for _, adapters := range []map[string]AdapterFacts{stepFacts().Adapters, nil} {
		redacted, err := Redacted("d.yaml", file(text), adapters)
		if err != nil {
			t.Fatal(err)
		}
		shown := []string{string(redacted), asJSON(t, d.WithoutSecrets(adapters))}
		for _, other := range []string{"", "steps: [{step: cipher, with: {action: open}}]", strings.ReplaceAll(secret, "canary", "other")} {
			lines, err := Difference(mustParseSteps(t, withStepKeys(other, other, "")), d, adapters)
			if err != nil || len(lines) == 0 {
				t.Fatalf("got differences %q, %v", lines, err)
			}
			shown = append(shown, lines...)
		}
		if all := strings.Join(shown, "\n"); strings.Contains(all, "canary") || strings.Contains(all, "bank") != (adapters != nil) {
			t.Errorf("got a secret, or the wrong other settings, in:\n%s", all)
		}
	}
	if !strings.Contains(asJSON(t, d), "canary") {
		t.Error("redaction has modified the deployment")
	}
}

func TestDifferenceOfSteps(t *testing.T) {
	t.Parallel()
	before := mustParseSteps(t, withStepKeys("steps: [{step: cipher, with: {action: open}}, {step: split}]", "", ""))
	after := mustParseSteps(t, withStepKeys("steps: [{step: extract}, {step: cipher, with: {action: seal}}, {step: split, when: 'true'}]", "", ""))
	got, err := Difference(before, after, stepFacts().Adapters)
	want := []string{
		"receive location orders: steps are extract, cipher, split; were cipher, split",
		"receive location orders: step 2 (cipher): with.action is seal, was open",
		"receive location orders: step 3 (split): when is true, was not set",
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v\nwant %q", got, err, want)
	}
}
