package config

import (
	"strings"
	"testing"
)

// A small file can encode to a large deployment, because defaults and escapes are expanded. Here
// each character takes six bytes.
func TestOversizedDeploymentIsRejected(t *testing.T) {
	deployment := func(size int) []byte {
		return file(strings.Replace(goodDeployment, "nats://queue.example:4222", strings.Repeat("<", size), 1))
	}
	if _, err := ParseDeployment("app.yaml", deployment(500_000), testFacts()); err != nil {
		t.Errorf("3.5 MB: got %.300v, want it taken", err)
	}
	_, err := ParseDeployment("app.yaml", deployment(700_000), testFacts())
	wantFindings(t, err, "app.yaml:1:1: is 4.9 MB with all defaults applied; the limit for a deployment is 4.1 MB; "+
		"remove unused entries, or split it into several applications")
}

func TestDecodeIgnoresUnknownKeys(t *testing.T) {
	d, err := DecodeDeployment([]byte(`{"maps":[1],"hosts":{"x":{"clustered":true,"quorum":1,"failover":{"min":1},"failback":{"window":"22:00-04:00","timezone":"UTC","days":"mo"},
"anti_affinity":[{"group":"y","soft":true}]}},"adapters":{"ftp":{"sha256":["aa"],"md5":"1"}},"routes":[{"to":["out"],"else":{}}],
"receive_locations":{"in":{"host":"x","adapter":"ftp","endpoint":{"size":9007199254740993},"labels":{"a":[{}]},"schedule":{"every":"7s","jitter":0.5}}},
"send_ports":{"out":{"host":"x","adapter":"file","endpoint":{"weight":1.50},"retry":{"attempts":9,"most":"1h"},"priority":3}}}`))
	if err != nil {
		t.Fatal(err)
	}
	want := `{"hosts":{"x":{"clustered":true,"failback":{"window":"22:00-04:00","timezone":"UTC"},"restart":{"max":1,"within":"15m0s"},` +
		`"failover":{"max":-1,"within":"6h0m0s","retry_after":"1h0m0s"},"anti_affinity":[{"group":"y"}],"standby":"cold","drain_timeout":"30s"}},` +
		`"receive_locations":{"in":{"host":"x","adapter":"ftp","endpoint":{"size":9007199254740993},"schedule":{"every":"7s"},` +
		`"max_in_flight":16,"enabled":true,"ordered":false,"on_failure":"suspend","delivery":"exactly-once","track":"headers","keep":"suspended","attention_after":"1h0m0s"}},` +
		`"send_ports":{"out":{"host":"x","adapter":"file","endpoint":{"weight":1.50},"retry":{"attempts":9,"interval":"5m0s","backoff":1,"jitter":0.1},` +
		`"in_doubt":"resend","max_in_flight":16,"ordered":false}},"routes":[{"to":["out"]}],"adapters":{"ftp":{"sha256":["aa"]}}}`
	if got := asJSON(t, d); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
