package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestLocationsThatReadTheSamePartition(t *testing.T) {
	for _, c := range []struct{ one, two, want string }{
		{"partitions: [0, 3]", "partitions: [1, 2]", ""},
		{"partitions: [0, 3]", "partitions: [3, 4]", "reads partition 3, which receive_locations.one.endpoint"},
		{"partitions: [0, 3]", "partitions: all", "reads the same partitions"},
		{"partitions: all", "partitions: [0], consumer: other", ""},
		{"partitions: all", "partitions: [0], topic: other", ""},
	} {
		facts := testFacts()
		facts.Adapters["log"] = AdapterFacts{
			ReceiveSchema: []byte(`{"type": "object"}`),
			Source:        func(values map[string]any) string { return fmt.Sprint(values["topic"]) },
		}
		text := "hosts: {h: {clustered: true}}\nreceive_locations:\n" +
			"  one: {host: h, adapter: log, to: [out], endpoint: {" + c.one + "}}\n" +
			"  two: {host: h, adapter: log, to: [out], endpoint: {" + c.two + "}}\n" +
			"send_ports: {out: {host: h, adapter: file, endpoint: {}}}\n"
		_, err := ParseDeployment("app.yaml", []byte(text), facts)
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s beside %s: %v, want %q", c.one, c.two, err, c.want)
		}
	}
}
