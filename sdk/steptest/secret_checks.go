package steptest

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

const (
	// minSecret is the length of the shortest secret that the kit searches for, and minSecretLine
	// that of the shortest line of a longer one. Shorter text occurs by chance.
	minSecret     = 6
	minSecretLine = 24
	// canary replaces the secret settings to provoke errors about them.
	canary = "canary-7c1e5b90d2f4"
)

// schemaNode is the part of a JSON Schema that says where secrets are.
type schemaNode struct {
	WriteOnly  bool                       `json:"writeOnly"`
	Properties map[string]json.RawMessage `json:"properties"`
	Items      json.RawMessage            `json:"items"`
	Additional json.RawMessage            `json:"additionalProperties"`
}

// replaceSecrets replaces each secret in a decoded JSON value with the canary, and returns the
// originals.
func replaceSecrets(schema json.RawMessage, value any, secret bool) (replaced any, secrets []string) {
	var node schemaNode
	_ = json.Unmarshal(schema, &node) // a schema may be absent or a boolean
	secret = secret || node.WriteOnly
	visit := func(schema json.RawMessage, value any) any {
		value, found := replaceSecrets(schema, value, secret)
		secrets = append(secrets, found...)
		return value
	}
	switch v := value.(type) {
	case string:
		if secret {
			return canary, []string{v}
		}
	case []any:
		for i := range v {
			v[i] = visit(node.Items, v[i])
		}
	case map[string]any:
		for name := range v {
			schema, known := node.Properties[name]
			if !known {
				schema = node.Additional
			}
			v[name] = visit(schema, v[name])
		}
	}
	return value, secrets
}

// needles returns the text to search for. Logs escape line breaks, so each line counts too.
func needles(secrets []string) (all []string) {
	for _, secret := range secrets {
		if len(secret) >= minSecret {
			all = append(all, secret)
		}
		for line := range strings.Lines(secret) {
			if line = strings.TrimSpace(line); len(line) >= minSecretLine && !strings.HasPrefix(line, "-----") {
				all = append(all, line)
			}
		}
	}
	return all
}

func hidesSecrets(d *driver) {
	var settings any
	if err := json.Unmarshal(d.settings(), &settings); err != nil {
		d.Fatal(err)
	}
	settings, secrets := replaceSecrets(d.description.GetSchema(), settings, false)
	search := needles(append(secrets, d.Secrets...))
	if len(search) == 0 {
		d.Skipf("not applicable: the case has no secret of %d or more characters", minSecret)
	}
	wrong, err := json.Marshal(settings)
	if err != nil {
		d.Fatal(err)
	}
	state := d.open(d.config("canary", wrong))
	d.close("canary")
	visible := map[string][]string{
		"a warning":                   slices.Concat(d.warnings, state.GetWarnings()),
		"an error about the settings": {state.GetError().GetText(), fmt.Sprint(d.check(wrong))},
	}
	for _, in := range append(d.inputs(), malformed(d.samples()[:1])...) {
		for _, r := range d.run(in) {
			visible["an error"] = append(visible["an error"], r.GetReason(), r.GetPosition())
			visible["a file name"] = append(visible["a file name"], r.GetName())
			visible["a property"] = slices.AppendSeq(visible["a property"], maps.Values(r.GetContext()))
		}
	}
	d.close(stepID)
	_ = d.process.Close() // completes the log; the cleanup reports an error
	visible["the log"] = []string{d.log.String()}
	for _, where := range slices.Sorted(maps.Keys(visible)) {
		text := strings.Join(visible[where], "\n")
		if strings.Contains(text, canary) || slices.ContainsFunc(search, func(s string) bool { return strings.Contains(text, s) }) {
			d.Errorf("a secret appears in %s", where)
		}
	}
}
