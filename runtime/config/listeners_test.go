package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestListenersThatCannotShareAPort(t *testing.T) {
	t.Parallel()
	const text = `hosts:
  h: {clustered: true, possible_owners: [node-a]}
  anywhere: {clustered: true}
  apart: {clustered: true, possible_owners: [node-b]}
receive_locations:
  one: {host: h, adapter: web, to: [out], endpoint: {listen: "127.0.0.1:80", x: 1}}
  two: {to: [out], %s}
send_ports: {out: {host: h, adapter: web, endpoint: {}}}
`
	facts := stepFacts()
	facts.Adapters["web"] = AdapterFacts{ReceiveSchema: []byte(`{"x-fairlead-listens": true, "properties": {"path": {"default": "/"}}}`), SendSchema: []byte(`{}`)}
	facts.Adapters["raw"] = AdapterFacts{ReceiveSchema: []byte(`{"x-fairlead-listens": true}`)}
	const web = "host: h, adapter: web, "
	for location, want := range map[string]string{
		web + `endpoint: {listen: "127.0.0.1:80", path: /b}`:                         "",
		web + `endpoint: {listen: "127.0.0.1:81"}`:                                   "",
		web + `endpoint: {listen: "127.0.0.2:80", tls: {}}`:                          "",
		web + `endpoint: {listen: "127.0.0.1:80"}, enabled: false`:                   "",
		`host: apart, adapter: web, endpoint: {listen: "127.0.0.1:80"}`:              "",
		web + `endpoint: {listen: "127.0.0.1:80", path: /}`:                          "already served by receive_locations.one",
		web + `endpoint: {listen: "127.0.0.1:80", path: /b, tls: {}}`:                "only one of the two uses TLS",
		web + `endpoint: {listen: "0.0.0.0:80", path: /b}`:                           "listens on all addresses",
		`host: anywhere, adapter: web, endpoint: {listen: "127.0.0.1:80", path: /b}`: "can run on the same node",
		`host: h, adapter: raw, endpoint: {listen: "127.0.0.1:80"}`:                  "port 80 is also used by",
	} {
		_, err := ParseDeployment("d.yaml", file(fmt.Sprintf(text, location)), facts)
		if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", location, err, want)
		}
	}
}

func TestListenersWithDeclaredProperties(t *testing.T) {
	t.Parallel()
	const text = `hosts: {h: {clustered: true}}
receive_locations:
  one: {host: h, adapter: web, to: [out], endpoint: {bind: ":80"}}
  two: {host: h, adapter: web, to: [out], endpoint: {bind: ":80", %s}}
send_ports: {out: {host: h, adapter: web, endpoint: {}}}
`
	facts := stepFacts()
	facts.Adapters["web"] = AdapterFacts{SendSchema: []byte(`{}`), ReceiveSchema: []byte(`{"x-fairlead-listens": true, "properties": {
		"bind": {"x-fairlead-listener": "address"},
		"route": {"x-fairlead-listener": "path", "default": "/"},
		"cert": {"x-fairlead-listener": "tls"}}}`)}
	for settings, want := range map[string]string{
		"route: /b":          "",
		"route: /, x: 1":     "endpoint.bind: path",
		"route: /b, cert: c": "set cert on both",
	} {
		_, err := ParseDeployment("d.yaml", file(fmt.Sprintf(text, settings)), facts)
		if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", settings, err, want)
		}
	}
}
