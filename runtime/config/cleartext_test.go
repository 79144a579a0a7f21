package config

import (
	"strings"
	"testing"
)

func TestCredentialsOfANodeNeedTLS(t *testing.T) {
	for text, refused := range map[string]bool{
		`notify: {url: "http://chat.example", authorization: "${env:T}"}`:                                                true,
		`notify: {url: "http://anna:hunter2@chat.example"}`:                                                              true,
		`notify: {url: "http://chat.example", token_url: "https://id.example", client_id: a, client_secret: "${env:T}"}`: true,
		`notify: {url: "http://chat.example", authorization: "${env:T}", tls: none}`:                                     false,
		`notify: {url: "https://chat.example", authorization: "${env:T}"}`:                                               false,
		`notify: {url: "http://localhost:8080", authorization: "${env:T}"}`:                                              false,
		`notify: {url: "http://chat.example"}`:                                                                           false,
		`tracing: {url: "http://otel.example", headers: {X-Team: "${env:T}"}}`:                                           true,
		`tracing: {url: "http://otel.example", headers: {Authorization: Bearer hunter2}}`:                                true,
		`tracing: {url: "http://otel.example", headers: {X-Team: "${env:T}"}, tls: none}`:                                false,
		`tracing: {url: "http://otel.example", headers: {X-Scope-OrgID: edi}}`:                                           false,
	} {
		_, err := ParseNode("node.yaml", []byte("node: {name: a}\n"+text), Offline())
		wantCleartextRefusal(t, text, err, refused)
	}
}

func TestCredentialsOfAnApplicationsWebhookNeedTLS(t *testing.T) {
	const ports = "\nsend_ports: {out: {adapter: file, endpoint: {directory: /out}}}"
	for text, refused := range map[string]bool{
		`notify: {url: "http://chat.example", authorization: "${secret:t}"}`:            true,
		`notify: {url: "http://chat.example", authorization: "${secret:t}", tls: none}`: false,
		`notify: {url: "${secret:url}", authorization: "${secret:t}"}`:                  false,
	} {
		_, err := ParseDeployment("app.yaml", []byte(text+ports), Facts{})
		wantCleartextRefusal(t, text, err, refused)
	}
}

func wantCleartextRefusal(t *testing.T, text string, err error, refused bool) {
	t.Helper()
	if (err != nil) != refused || refused && !strings.Contains(err.Error(), "set tls: none") {
		t.Errorf("%s: got %v, want a refusal: %t", text, err, refused)
	}
}
