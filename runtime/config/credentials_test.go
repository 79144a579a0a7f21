package config

import (
	"strings"
	"testing"
)

func TestLiteralCredentialsAreHiddenEverywhere(t *testing.T) {
	facts := Facts{Adapters: map[string]AdapterFacts{"web": {SendSchema: []byte(`{"type": "object", "properties": {
		"url": {"type": "string", "examples": ["https://example.com/{{filename}}"]}, "token_url": {"type": "string"},
		"certificate": {"type": "string"},
		"form": {"type": "object", "properties": {"fields": {"type": "object", "additionalProperties": {"type": "string"}}}},
		"headers": {"type": "object", "description": "Values may have placeholders, such as {{fairlead.id}}.", "additionalProperties": {"type": "string"}},
		"options": {"type": "object", "additionalProperties": {"type": "string"}}}}`)}}}
	source := func(endpoint string) []byte {
		return []byte("hosts: {h: {}}\nsend_ports: {tokens: {host: h, adapter: web, endpoint: {" + endpoint + "}}}")
	}
	parse := func(endpoint string) *Deployment {
		d, err := ParseDeployment("app.yaml", source(endpoint), facts)
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	for _, c := range []struct {
		endpoint, visible string
		warns             bool
	}{
		{`headers: {X-Api-Key: canary}`, "X-Api-Key", true},
		{`headers: {X.Partner: canary, Content-Type: text/xml}`, "text/xml", false},
		{`headers: {Authorization: "Bearer canary"}`, "Authorization", true},
		{`headers: {Authorization: "canary${env:REST}"}`, "Authorization", true},
		{`headers: {Authorization: "Bearer ${env:KEY}"}`, "Bearer ${env:KEY}", false},
		{`headers: {X-Key: "{{fairlead.id}}"}`, "{{fairlead.id}}", false},
		{`headers: {X-Partner: "***"}`, "X-Partner", true},
		{`certificate: "-----BEGIN EC PRIVATE KEY-----canary"`, "certificate", false},
		{`form: {fields: {pwd: canary, kind: invoice}}`, "invoice", true},
		{`options: {sslpassword: canary, search_path: edi}`, "edi", false},
		{`url: "https://hooks.example/T1/canary0123456789abcdef"`, "hooks.example", true},
		{`url: "https://a.example/webhook/canary/{{fairlead.id}}"`, "/webhook/***/{{fairlead.id}}", false},
		{`url: "https://a.example/bot123:canary/send"`, "/***/send", false},
		{`url: "https://a.example/in?code=canary"`, "/in?", true},
		{`url: "https://a.example/in?code=${env:CODE}&v=2"`, "/in?", false},
		{`url: "https://me:canary@a.example"`, "a.example", true},
		{`url: "https://me:${env:PASSWORD}@a.example"`, "a.example", false},
		{`url: "${env:BASE}/hook/canary?sig=canary"`, "${env:BASE}/hook", true},
		{`url: "https://a.example/***"`, "a.example", true},
		{`token_url: "https://a.example/oauth2/v2.0/token"`, "/oauth2/v2.0/token", false},
	} {
		d, empty := parse(c.endpoint), parse("")
		before := asJSON(t, d)
		diff := func(from, to *Deployment) string {
			lines, err := Difference(from, to, facts.Adapters)
			if err != nil {
				t.Fatal(err)
			}
			return strings.Join(lines, "\n")
		}
		bundle, err := Redacted("app.yaml", source(c.endpoint), facts.Adapters)
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{string(bundle), asJSON(t, d.WithoutSecrets(facts.Adapters)), diff(empty, d), diff(d, empty)} {
			if strings.Contains(text, "canary") || !strings.Contains(text, c.visible) {
				t.Errorf("%s: got %s, want %q and no credential", c.endpoint, text, c.visible)
			}
		}
		if rotated := strings.ReplaceAll(c.endpoint, "canary", "canary2"); rotated != c.endpoint {
			if got := diff(d, parse(rotated)); strings.Contains(got, "canary") || !strings.HasSuffix(got, "has changed") {
				t.Errorf("%s: a new credential is reported as %q", c.endpoint, got)
			}
		}
		if got := asJSON(t, d.Warnings); strings.Contains(got, "canary") || strings.Contains(got, "${secret:NAME}") != c.warns {
			t.Errorf("%s: got warnings %s, want one about the credential: %v", c.endpoint, got, c.warns)
		}
		if after := asJSON(t, d); after != before {
			t.Errorf("%s: the deployment was changed to %s", c.endpoint, after)
		}
	}
}
