package bindings

import (
	"strings"
	"testing"
)

func TestBehaviorsAreReplacedLikeComponents(t *testing.T) {
	const settings = `EndpointBehaviorConfiguration=<behavior><oauth client="shop" clientSecret="hunter2"/></behavior>`
	for _, c := range []struct{ entry, lacks, has string }{
		{"", ComponentsFile, "Settings: client, clientSecret\noauth:"},
		{`oauth: {drop: true}`, "", "oauth was dropped"},
		{`oauth: {endpoint: {client_id: "${setting:client}"}}`, "", "client_id: shop"},
		{`oauth: {endpoint: {token_url: "https://login.example"}}`, "", "out_token_url: https://out.invalid"},
		{`oauth: {endpoint: {headers: {X-Shop: a}}}`, "", "charset=utf-8\n        X-Shop: a"},
		{`oauth: {endpoint: {token: "${setting:clientSecret}"}}`, "may hold a password", ""},
		{`oauth: {steps: [{step: compress}]}`, "only with drop or endpoint", ""},
	} {
		export, err := Read([]File{exportOf(receivePort("in", "", ""), webPort("out", "WCF-WebHttp", "https://erp.example", settings, fromIn, ""))})
		if err != nil {
			t.Fatal(err)
		}
		r, err := export.ValidatedDeployment(Options{Name: "shop", Application: &newArtifacts("int").Application, Components: []byte(c.entry)}, Checks{})
		if err != nil || r.Parsed == nil {
			t.Fatalf("%v: %+v", err, r)
		}
		flow{t, r, r.Parsed}.lacks("out", c.lacks)
		if all := r.Deployment + r.Values + string(r.Components); !strings.Contains(all, c.has) || strings.Contains(all, "hunter2") {
			t.Errorf("%s: want %q and no password in:\n%s", c.entry, c.has, all)
		}
	}
	replaced(t, "Acme.C: {endpoint: {auth: none}}", fromIn).lacks("in", "only to WCF behaviors")
}
