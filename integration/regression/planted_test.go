//go:build linux

package regression

import (
	"strings"
	"testing"
)

// plantedBase is the case that the faults are planted in.
const plantedBase = "planted"

// plantedFaults change main's deployment, each in one way that the suite claims to notice.
var plantedFaults = []struct{ name, change, diff string }{
	{"name", `send_ports: {out: {endpoint: {name: "{{filename}}.txt"}}}`, `
- out/a #1: "1\n"
- out/b #2: "2"
+ out/a.txt #1: "1\n"
+ out/b.txt #2: "2"
`},
	{"content", `send_ports: {out: {steps: [{step: charset, with: {line_endings: crlf}}]}}`, `
- out/a #1: "1\n"
+ out/a #1: "1\r\n"
`},
	{"count", `receive_locations: {in: {steps: [{step: filter, with: {keep: 'filename == "a"'}}]}}`, `
- out/b #2: "2"
`},
	{"order", `receive_locations: {in: {endpoint: {descending: true}}}`, `
- out/a #1: "1\n"
- out/b #2: "2"
+ out/a #2: "1\n"
+ out/b #1: "2"
`},
	{"source", `receive_locations: {in: {endpoint: {after_delivery: move, move_to: done}}}`, `
+ in/done/a: "1\n"
+ in/done/b: "2"
`},
	{"refusal", `receive_locations: {in: {no_such_key: true}}`, `
- out/a #1: "1\n"
- out/b #2: "2"
+ the deployment is refused
`},
}

// plantFaults proves on a real node that the suite can fail: each fault must cause its difference.
func (s *suite) plantFaults(t *testing.T, sound testCase, recorded outcome) {
	t.Helper()
	for _, fault := range plantedFaults {
		faulty := sound
		faulty.Name += "-" + fault.name
		faulty.Deployment = parse(t, format(t, sound.Deployment))
		merge(faulty.Deployment, parse(t, fault.change))
		s.add(t, faulty, recorded, strings.TrimPrefix(fault.diff, "\n"))
	}
}
