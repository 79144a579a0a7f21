package config

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
)

// wordsOfSchema collects a schema's keys and enum values by section.
func wordsOfSchema(section string, s map[string]any, into map[string][]string) {
	for _, word := range properties(s) {
		into[section] = append(into[section], word)
		wordsOfSchema(strings.TrimPrefix(section+"."+word, "."), object(object(s, "properties"), word), into)
	}
	values, _ := s["enum"].([]any)
	for _, v := range values {
		into[section] = append(into[section], v.(string))
	}
	for _, same := range []string{"if", "then"} {
		if object(s, same) != nil {
			wordsOfSchema(section, object(s, same), into)
		}
	}
	for _, each := range []string{"items", "additionalProperties"} {
		if object(s, each) != nil {
			wordsOfSchema(section+".*", object(s, each), into)
		}
	}
}

func TestEveryDeploymentKeyHasAVersion(t *testing.T) {
	s, err := deploymentSchema()
	if err != nil {
		t.Fatal(err)
	}
	all := map[string][]string{}
	wordsOfSchema("", s.raw, all)
	if len(all["receive_locations.*.schedule"]) < 6 || len(all["hosts.*.failback"]) < 4 {
		t.Fatalf("the schema is not read: got %v", all)
	}
	for _, section := range sortedKeys(all) {
		listed := keyVersionsOf(strings.Split(section, "."))
		if section == "" {
			listed = keyVersionsOf(nil)
		}
		for _, word := range all[section] {
			if listed[word] == 0 {
				t.Errorf("%q in section %q is new: add it to words in versions.go, with the version of the ledger that comes next", word, section)
			}
			delete(listed, word)
		}
		if len(listed) > 0 {
			t.Errorf("section %q has lost %v: deployments in the ledger may still have them", section, slices.Sorted(maps.Keys(listed)))
		}
	}
}

// withWords marks some keys as introduced in version 9.
func withWords(t *testing.T, section, names string) {
	t.Helper()
	before := keyVersions
	t.Cleanup(func() { keyVersions = before })
	keyVersions = slices.Clone(keyVersions)
	for i, w := range keyVersions {
		if w.section == section {
			keyVersions[i].names = strings.Join(slices.DeleteFunc(strings.Fields(w.names), func(n string) bool { return slices.Contains(strings.Fields(names), n) }), " ")
		}
	}
	keyVersions = append(keyVersions, keyVersion{9, section, names})
}

func TestEncodeForOmitsNewerKeys(t *testing.T) {
	text := strings.NewReplacer("{clustered: true}", "{clustered: true, standby: warm}",
		"adapter: ftp", "adapter: ftp\n    track: content\n    schedule: {cron: '@daily'}").Replace(goodDeployment)
	for _, c := range []struct{ name, section, names, needs string }{
		{"nothing is new", "", "", ""},
		{"key with its default", "receive_locations.*", "delivery enabled", ""},
		{"section with its defaults", "hosts.*", "restart", ""},
		{"key below one", "send_ports.*.retry", "jitter", ""},
		{"key with another value", "receive_locations.*", "delivery track", "receive_locations.orders.track"},
		{"section with another value", "receive_locations.*", "schedule", "receive_locations.orders.schedule"},
		{"value", "hosts.*.standby", "warm", "hosts.intake.standby"},
	} {
		t.Run(c.name, func(t *testing.T) {
			withWords(t, c.section, c.names)
			d := mustParse(t, text)
			data, err := d.EncodeFor(8)
			var needs *NeedsVersionError
			if c.needs != "" {
				if !errors.As(err, &needs) || needs.Key != c.needs || needs.Version != 9 {
					t.Errorf("got %v, want that %s needs version 9", err, c.needs)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			for _, word := range strings.Fields(c.names) {
				if strings.Contains(string(data), `"`+word+`":`) {
					t.Errorf("%s is in %s", word, data)
				}
			}
			back, err := DecodeDeployment(data)
			if err != nil {
				t.Fatal(err)
			}
			if got, want := asJSON(t, back), asJSON(t, d); got != want {
				t.Errorf("got  %s\nwant %s", got, want)
			}
		})
	}
}

func TestSourceKeyRequiresVersion3(t *testing.T) {
	for _, key := range []string{"source: 'ftp://x'", "was: other"} {
		d := mustParse(t, strings.Replace(goodDeployment, "adapter: ftp", "adapter: ftp\n    "+key, 1))
		var needs *NeedsVersionError
		if _, err := d.EncodeFor(2); !errors.As(err, &needs) || needs.Version != 3 {
			t.Errorf("%s: got %v, want that it needs version 3", key, err)
		}
		if data, err := d.EncodeFor(3); err != nil || !strings.HasPrefix(string(data), strings.TrimSuffix(asJSON(t, d), "}")) {
			t.Errorf("%s: got %s, %v, want the whole deployment", key, data, err)
		}
	}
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
		`"max_in_flight":16,"enabled":true,"ordered":false,"on_failure":"suspend","delivery":"exactly-once","track":"headers","attention_after":"1h0m0s"}},` +
		`"send_ports":{"out":{"host":"x","adapter":"file","endpoint":{"weight":1.50},"retry":{"attempts":9,"interval":"5m0s","backoff":1,"jitter":0.1},` +
		`"in_doubt":"resend","max_in_flight":16,"ordered":false}},"routes":[{"to":["out"]}],"adapters":{"ftp":{"sha256":["aa"]}}}`
	if got := asJSON(t, d); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
