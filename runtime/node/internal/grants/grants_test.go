package grants

import (
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
)

var schema = []byte(`{"properties": {
	"directory": {}, "address": {"x-fairlead-reach": true}, "broker": {"x-fairlead-reach": true}, "url": {}, "token_url": {}, "sts_url": {}, "mdn_url": {}, "proxy": {}, "listen": {}, "agent": {},
	"tls": {"properties": {"key_file": {"x-fairlead-local-path": true}}}, "run": {"x-fairlead-command": true}, "headers": {},
	"bind": {"x-fairlead-listener": "address"}
}}`)

func missingIn(d *config.Deployment, granted Set) (missing []string) {
	for _, u := range usesOf(d, map[string]config.AdapterFacts{"a": {SendSchema: schema, ReceiveSchema: schema, Steps: []config.StepFacts{{Name: "s", Schema: schema}}}}) {
		if !granted.Allows(u.kind, u.value) {
			missing = append(missing, u.kind)
		}
	}
	return missing
}

func TestEndpointsNeedGrants(t *testing.T) {
	granted := Set{
		"directory:/srv/b", `directory:C:\b`, "file:/etc/ca.pem", "secret:b-*", "server:*.b.example", "server:db:5432", "server:${secret:b-url}",
		"queue:out:put", "queue:in:get", "listen:8443", "command:vault b/*",
	}
	for _, grant := range granted {
		if err := validate(grant); err != nil {
			t.Error(err)
		}
	}
	for _, c := range []struct{ endpoint, missing string }{
		{`"directory": "/srv/b"`, ""},
		{`"directory": "c:/B/in"`, ""},
		{`"directory": "/srv/b/{{now:2006/01}}/{{x}}"`, ""},
		{`"directory": "/srv/b/in", "move_to": "../done"`, ""},
		{`"directory": "/srv/b", "move_to": "{{now:2006/01}}"`, ""},
		{`"directory": "/remote", "address": "SFTP.b.example:22"`, ""},
		{`"directory": "/remote", "url": "https://s3.b.example", "platform_identity": false`, ""},
		{`"bind": ":8443"`, ""},
		{`"bind": ":8444"`, Listen},
		{`"platform_identity": true`, Feature},
		{`"platform_identity": "${secret:b-1}"`, Feature},
		{`"sts_url": "https://sts.hr.example"`, Server},
		{`"mdn_url": "https://as2.hr.example/mdn"`, Server},
		{`"proxy": "socks5://gate.hr.example:1080"`, Server},
		{`"proxy": "http://gate.b.example:3128"`, ""},
		{`"directory": "/srv/b2"`, Directory},
		{`"directory": "/srv/b{{x}}"`, Directory},
		{`"agent": "srv/b/agent"`, File},
		{`"directory": "/srv/b/../hr"`, Directory},
		{`"directory": "/srv/b/{{x}}/../../hr"`, Directory},
		{`"directory": "/srv/b/.{{now:.}}/hr"`, Directory},
		{`"directory": "/srv/b/${file:/srv/b/x}"`, Directory},
		{`"directory": "/srv/b/{{now:${file:/srv/b/x}}}"`, Directory},
		{`"directory": "/srv/b", "move_to": "../hr"`, Directory},
		{`"directory": "/srv/b", "move_to": "/srv/hr"`, Directory},
		{`"directory": "/srv/b", "move_to": "{{now:/srv/hr}}"`, Directory},
		{`"directory": "/srv/b", "move_to": "${secret:b-x}"`, Directory},
		{`"directory": "/srv/b", "move_to": "{{${secret:b-x}}}"`, Directory},
		{`"directory": "/etc/ca.pem"`, Directory},
		{`"tls": {"key_file": "/etc/ca.pem"}`, ""},
		{`"tls": {"key_file": "/etc/key.pem"}`, File},
		{`"agent": "/run/agent"`, File},
		{`"headers": {"url": "$${env:X} ${secret:b-1} ${command:vault b/key}"}`, ""},
		{`"headers": {"a": ["${secret:hr}"]}`, Secret},
		{`"password": "${env:X}"`, Env},
		{`"password": "${file:/srv/b/../key}"`, File},
		{`"password": "${command:vault hr/key}"`, Command},
		{`"password": "${command:vault b/../hr/key}"`, Command},
		{`"run": ["/tmp/vault", "b/x"]`, Command},
		{`"run": ["vault", "b/x"], "env": {"A": "b"}`, Feature},
		{`"url": "https://api.b.example/{{x}}?a=1,2&key=${secret:b-1}"`, ""},
		{`"url": "${secret:b-url}/orders"`, ""},
		{`"url": "${secret:b-url}.hr.example"`, Server},
		{`"url": "https://api.b.example@hr.example/"`, Server},
		{`"url": "https://hr.example#.b.example"`, Server},
		{`"url": "https://${file:/srv/b/x}@api.b.example"`, Server},
		{`"token_url": "https://ab.example"`, Server},
		{`"address": "db:5433"`, Server},
		{`"address": "/run/x.b.example"`, Server},
		{`"broker": "nats://a.b.example, nats://hr.example"`, Server},
		{`"broker": "embedded:", "queue": "out"`, ""},
		{`"broker": "embedded:", "queue": "in"`, Queue},
		{`"broker": "${secret:b-url}", "queue": "hr"`, Queue},
		{`"listen": ":8443"`, ""},
		{`"listen": "127.0.0.1:80"`, Listen},
		{`"driver": "sqlite", "database": "/srv/hr.db"`, "feature file"},
		{`"driver": "postgres", "options": {"passfile": "x"}`, Feature},
	} {
		var endpoint map[string]any
		if err := json.Unmarshal([]byte("{"+c.endpoint+"}"), &endpoint); err != nil {
			t.Fatal(err)
		}
		d := &config.Deployment{SendPorts: map[string]config.SendPort{"p": {Adapter: "a", Endpoint: endpoint}}}
		if got := strings.Join(missingIn(d, granted), " "); got != c.missing {
			t.Errorf("%s lacks %q, want %q", c.endpoint, got, c.missing)
		}
	}
}

func TestHostsLocationsAndStepsNeedGrants(t *testing.T) {
	steps := []config.Step{{Step: "s", With: map[string]any{"run": []any{"sh"}, "key": "${secret:k}"}}}
	d := &config.Deployment{
		Hosts: map[string]config.Host{"a": {Address: config.Addresses{{IP: "192.0.2.1"}}}, "b": {PossibleOwners: []string{"n1", "n2"}}},
		ReceiveLocations: map[string]config.ReceiveLocation{
			"l": {Adapter: "a", Endpoint: map[string]any{"broker": "embedded:", "queue": "q"}, Steps: steps, Source: "x"},
		},
		SendPorts: map[string]config.SendPort{"p": {Steps: steps}},
	}
	want := []string{Address, Node, Node, Queue, Secret, Command, Feature, Secret, Command}
	if got := missingIn(d, Set{"node:n1", "queue:q:put"}); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func FuzzAuthorityAgreesWithURLParser(f *testing.F) {
	for _, seed := range []string{"https://b.example/x", "https://u:p@b.example:1?x", `https://x\@b.example`, "https://x#@b.example"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		u, err := url.Parse(text)
		if err == nil && u.Host != "" && covers(Server, "b.example", authority(text)) && !strings.EqualFold(u.Hostname(), "b.example") {
			t.Errorf("%q is allowed, but names %s", text, u.Host)
		}
	})
}
