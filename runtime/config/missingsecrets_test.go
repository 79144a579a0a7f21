package config

import (
	"errors"
	"strings"
	"testing"
)

func TestMissingSecretsAreListedOnce(t *testing.T) {
	const file = `tables:
  partners:
    rows:
      acme: {key: "${secret:acme}"}
      bolt: {key: "${secret:bolt}"}
      core: {key: "${secret:core}"}
receive_locations:
  in: {for_each: partners, adapter: ftp, endpoint: {address: "${row}:21", password: "${row:key}"}, to: [a, b]}
send_ports:
  a: {adapter: ftp, endpoint: {address: "a:21", password: "${secret:erp}"}}
  b: {adapter: ftp, endpoint: {address: "b:21", password: "${secret:erp}"}}
`
	schema := []byte(`{"type": "object", "properties": {"address": {"type": "string"}, "password": {"type": "string"}}}`)
	facts := Facts{Secrets: []string{"bolt"}, Adapters: map[string]AdapterFacts{"ftp": {ReceiveSchema: schema, SendSchema: schema}}}
	_, err := ParseDeployment("app.yaml", []byte(file), facts)
	if found, _ := errors.AsType[Findings](err); found.Errors() != 2 {
		t.Fatalf("want two errors, got:\n%v", err)
	}
	for _, want := range []string{"and 1 other row: the cluster has no secrets acme, core;", `no secret "erp" (also used in 1 other place);`} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("want %q in:\n%v", want, err)
		}
	}
}
