package config

import (
	"strings"
	"testing"
)

func TestQueueServerDefaults(t *testing.T) {
	n, err := ParseNode("node.yaml", []byte("queue_server: {enabled: true}\nlisten: {cluster: \"127.0.0.1:9001\"}\n"))
	if err != nil {
		t.Fatal(err)
	}
	if q := n.QueueServer; q.Listen != "127.0.0.1:7949" || q.Servers != 1 || q.MaxBytes != DefaultQueueBytes {
		t.Errorf("got %+v", q)
	}
	n, err = ParseNode("node.yaml", []byte("node: {name: a}\n"))
	if err != nil || n.QueueServer != (QueueServerSection{}) {
		t.Errorf("without the section: %+v, %v", n.QueueServer, err)
	}
}

func TestInvalidQueueServers(t *testing.T) {
	const three = "cluster: {bootstrap_expect: 3, join: [\"127.0.0.1:1\", \"127.0.0.1:2\"]}\n"
	for text, want := range map[string]string{
		"queue_server: {enabled: true, servers: 2}\n":                         "a queue server on a third node",
		three + "queue_server: {enabled: true, listen: \":7949\"}\n":          "cannot be advertised",
		three + "queue_server: {enabled: true, listen: \"127.0.0.1:7947\"}\n": "is already used in the listen section",
		three + "queue_server: {enabled: true, listen: \"10.0.0.1:7949\"}\n":  "there is no tls section",
		"queue_server: {enabled: true, max_bytes: 5}\n":                       "max_bytes",
		"queue_server: {enable: true}\n":                                      "enabled",
	} {
		if _, err := ParseNode("node.yaml", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
	n, err := ParseNode("node.yaml", []byte("queue_server: {servers: 3}\n"))
	if err != nil || len(n.Warnings) != 1 || !strings.Contains(n.Warnings[0].String(), "has no effect without enabled") {
		t.Errorf("got %v, %v", n, err)
	}
}
