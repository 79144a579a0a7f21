package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestAdaptersRaiseTheDefaultInFlight(t *testing.T) {
	schema := []byte(`{"type": "object", "properties": {"stream": {"type": "string", "x-fairlead-in-flight": 256}, "blind": {"x-fairlead-in-flight-unless": true}}}`)
	facts := Facts{Adapters: map[string]AdapterFacts{"q": {ReceiveSchema: schema, SendSchema: schema}}}
	const fast, direct = "endpoint: {stream: s}", "host: h, endpoint: {stream: s}, to: [out]"
	for _, c := range []struct {
		name, location, port string
		want                 [2]int
	}{
		{"both ends declare it", direct, fast, [2]int{256, 256}},
		{"only the port", "host: h, endpoint: {}, to: [out]", fast, [2]int{16, 256}},
		{"only the location", direct, "endpoint: {}, max_in_flight: 64", [2]int{16, 64}},
		{"set on the location", direct + ", max_in_flight: 16", fast, [2]int{16, 256}},
		{"set on the port", direct, fast + ", max_in_flight: 32", [2]int{32, 32}},
		{"a narrow port", direct, fast + ", max_in_flight: 2", [2]int{16, 2}},
		{"a port that cannot probe", direct, "endpoint: {stream: s, blind: true}", [2]int{16, 16}},
		{"a rate", direct, fast + ", rate: 5/s", [2]int{16, 16}},
		{"a slow backup", direct, fast + ", backup: slow", [2]int{16, 256}},
		{"ordered", direct + ", ordered: true", fast, [2]int{16, 256}},
		{"at least once", direct + ", delivery: at-least-once", fast, [2]int{256, 256}},
		{"routes", "host: h, " + fast, fast, [2]int{256, 256}},
		{"on every node", "host: all, to: [out], " + fast, fast, [2]int{16, 256}},
	} {
		t.Run(c.name, func(t *testing.T) {
			d, err := ParseDeployment("app.yaml", fmt.Appendf(nil, `
hosts: {h: {clustered: true}, all: {clustered: false}}
receive_locations: {in: {adapter: q, %s}}
send_ports: {out: {host: h, adapter: q, %s}, slow: {host: h, adapter: q, endpoint: {}}}
routes: [{to: [out]}]
`, c.location, c.port), facts)
			if err != nil {
				t.Fatal(err)
			}
			d = d.WithAdapterDefaults(facts.Adapters)
			if got := [2]int{d.ReceiveLocations["in"].MaxInFlight, d.SendPorts["out"].MaxInFlight}; got != c.want {
				t.Errorf("max_in_flight of the location and the port = %v, want %v", got, c.want)
			}
		})
	}
}

func TestUneditedFileIsUnchangedAfterAnUpgrade(t *testing.T) {
	const file = `
receive_locations: {in: {adapter: q, endpoint: {stream: in}, to: [out]}}
send_ports:
  out: {adapter: q, endpoint: {stream: out}}
  narrow: {adapter: q, endpoint: {stream: narrow}, max_in_flight: 16}
  daily: {adapter: q, endpoint: {stream: daily}, batch: {format: lines, max_messages: 10}}
`
	declaring := func(inFlight int) map[string]AdapterFacts {
		schema := fmt.Appendf(nil, `{"properties": {"stream": {"x-fairlead-in-flight": %d}}}`, inFlight)
		return map[string]AdapterFacts{"q": {ReceiveSchema: schema, SendSchema: schema}}
	}
	parse := func(source string) *Deployment {
		d, err := ParseDeployment("app.yaml", []byte(source), Facts{})
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	before := parse(file).WithAdapterDefaults(declaring(64))
	if got := before.SendPorts["daily"].MaxInFlight; got != gatheringInFlight {
		t.Errorf("max_in_flight of a port with batches = %d", got)
	}
	baked, err := before.Encode() // as 0.4.0 stored it
	if err != nil {
		t.Fatal(err)
	}
	current, err := parse(file).EncodeForLedger()
	if err != nil {
		t.Fatal(err)
	}
	for name, encoded := range map[string][]byte{"earlier release": baked, "this release": current} {
		d := decodeStored(t, storedFile{source: file, parsed: string(encoded)})
		for source, want := range map[string]bool{
			file:                   true,
			file + "# a comment\n": true,
			strings.Replace(file, ", max_in_flight: 16", "", 1):                   false,
			strings.Replace(file, "to: [out]", "to: [out], max_in_flight: 16", 1): false,
			strings.Replace(file, "stream: out", "stream: other", 1):              false,
		} {
			if got := parse(source).SameAs(d); got != want {
				t.Errorf("%s: unchanged = %t for %s", name, got, source)
			}
		}
		d = d.WithAdapterDefaults(declaring(128))
		if got := [2]int{d.ReceiveLocations["in"].MaxInFlight, d.SendPorts["narrow"].MaxInFlight}; got != [2]int{128, 16} {
			t.Errorf("%s: runs with %v, want 128 and 16", name, got)
		}
	}
}

func TestInFlightRuleAppliesWhereItsConditionHolds(t *testing.T) {
	rule := func(more string) []byte {
		return []byte(`{"properties": {"blind": {"x-fairlead-in-flight-unless": true}, "batch": {}, "share": {}}, "x-fairlead-in-flight-rule":
			{"defaults": "0.7", "if": {"properties": {"batch": false}}, ` + more + `}}`)
	}
	facts := Facts{Adapters: map[string]AdapterFacts{
		"q":  {ReceiveSchema: rule(`"messages": 256`), SendSchema: rule(`"messages": 256, "sends": 256`)},
		"db": {SendSchema: rule(`"messages": 128, "sends": 64, "sends_with": "share"`)},
	}}
	const plain = "adapter: q, endpoint: {}"
	for _, c := range []struct {
		name, location, port string
		want                 [2]int
	}{
		{"both ends", plain, plain, [2]int{256, 256}},
		{"a port with few connections", plain, "adapter: db, endpoint: {}", [2]int{128, 16}},
		{"a port that shares them", plain, "adapter: db, endpoint: {share: true}", [2]int{128, 64}},
		{"the condition fails", "adapter: q, endpoint: {batch: 5}", plain, [2]int{16, 256}},
		{"a port that cannot probe", plain, "adapter: q, endpoint: {blind: true}", [2]int{16, 16}},
		{"set on the port", plain, plain + ", max_in_flight: 32", [2]int{32, 32}},
		{"at least once", plain + ", delivery: at-least-once", plain, [2]int{256, 256}},
		{"doubt suspends", plain, plain + ", in_doubt: suspend", [2]int{16, 256}},
	} {
		t.Run(c.name, func(t *testing.T) {
			file := fmt.Appendf(nil, "receive_locations: {in: {%s, to: [out]}}\nsend_ports: {out: {%s}}\n", c.location, c.port)
			d, err := ParseDeployment("app.yaml", file, facts)
			if err != nil {
				t.Fatal(err)
			}
			d = d.WithAdapterDefaults(facts.Adapters)
			if got := [2]int{d.ReceiveLocations["in"].MaxInFlight, d.SendPorts["out"].MaxInFlight}; got != c.want {
				t.Errorf("max_in_flight of the location and the port = %v, want %v", got, c.want)
			}
			if got := d.ReceiveLocations["in"].MinInFlight(); (got == 16) != (c.want[0] > 16) {
				t.Errorf("the limit for slow deliveries is %d", got)
			}
		})
	}
}
