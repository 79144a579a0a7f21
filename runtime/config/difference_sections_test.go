package config

import (
	"slices"
	"strings"
	"testing"
)

func TestEqualChangesOfRepeatedEntriesAreShownOnce(t *testing.T) {
	const before = `
tables: {shops: {rows: {a: {rate: 1/s}, b: {rate: 1/s}, c: {rate: 2/s}}}}
receive_locations: {in: {adapter: ftp, endpoint: {address: a}}}
send_ports:
  to: {for_each: shops, adapter: file, endpoint: {}, rate: "${row:rate}", description: old}
  x: {adapter: file, endpoint: {}, description: old}
  y: {adapter: file, endpoint: {}, description: old}
routes: [{for_each: shops, name: own, to: ["to-${row}"]}, {name: rest, to: [x, y]}]
`
	for _, c := range []struct {
		old, new string
		want     []string
	}{
		{"old", "new", []string{
			"send ports to-* (all 3): description is new, was old", "send port x: description is new, was old", "send port y: description is new, was old",
		}},
		{"1/s", "3/s", []string{"send ports to-a, to-b: rate is 3/s, was 1/s"}},
		{"c: {", "d: {", []string{"send port to-c: removed", "send port to-d: added", "route own-c: removed", "route own-d: added"}},
		{"name: own,", `name: own, when: "false",`, []string{"routes own-* (all 3): when is false, was not set"}},
	} {
		var versions []*Deployment
		for _, text := range []string{before, strings.ReplaceAll(before, c.old, c.new)} {
			d, err := ParseDeployment("app.yaml", []byte(text), testFacts())
			if err != nil {
				t.Fatal(err)
			}
			versions = append(versions, d)
		}
		if got, err := Difference(versions[0], versions[1], testFacts().Adapters); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, %v, want %q", c.new, got, err, c.want)
		}
	}
}
