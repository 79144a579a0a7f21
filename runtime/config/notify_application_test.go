package config

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

func withNotify(section string) []byte {
	return []byte("hosts: {h: {clustered: true}}\nnotify: " + section)
}

func TestApplicationNotifyIsValidated(t *testing.T) {
	for section, want := range map[string]string{
		`{to: [a@example.com], url: "https://h/${secret:hook}"}`:             "<nil>",
		"{to: '${var:to}', url: '${var:url}'}\nvariables: {to: [], url: ''}": "<nil>",
		`{to: [team]}`:                     "not an email address",
		`{to: ["${secret:hook}"]}`:         "only in url and authorization",
		`{url: chat.example}`:              "not an HTTP or HTTPS URL",
		`{url: "${secret:other}"}`:         "has no secret",
		`{template: "{{range 3}}{{end}}"}`: "can use only",
		`{smtp: "h:25"}`:                   "unknown key",
	} {
		if _, err := ParseDeployment("a.yaml", withNotify(section), Facts{Secrets: []string{"hook"}}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", section, err, want)
		}
	}
}

func TestApplicationNotifyKeepsSecrets(t *testing.T) {
	source := withNotify(`{to: [a@example.com], url: "https://h/hush", authorization: hush, template: hush}`)
	d, err := ParseDeployment("a.yaml", source, Facts{})
	if err != nil {
		t.Fatal(err)
	}
	redacted, _ := Redacted("a.yaml", source, nil)
	diff, _ := Difference(nil, d, nil)
	for _, shown := range []string{string(redacted), fmt.Sprint(diff), fmt.Sprint(d.WithoutSecrets(nil))} {
		if strings.Contains(shown, "hush") || !strings.Contains(shown, "a@example.com") {
			t.Errorf("got %s, want only the recipients", shown)
		}
	}
	cluster := NotifySection{URL: "c", Authorization: "c", Template: "c", ClientCertificate: "c", TokenURL: "c", InsecureSkipVerify: true}
	if got := (ApplicationNotify{URL: "own"}).Webhook(cluster); !reflect.DeepEqual(got, NotifySection{URL: "own"}) {
		t.Errorf("the webhook has the cluster's settings: %+v", got)
	}
}
