//go:build linux

package combinations

import (
	"fmt"
	"regexp"
	"testing"
)

// A lookup gives another answer each time. Its result is the request with a stamp in front: <PORT=ANSWER>.
var (
	stamp  = regexp.MustCompile(`<([\w-]+)=(\d+)>`)
	stamps = regexp.MustCompile(`^(?:` + stamp.String() + `)*`)
)

func stampStep(port string) tree {
	program := `"<` + port + `=" + . + ">" + ($request_text | rtrimstr("\n"))`
	return tree{"step": "transform", "with": tree{"input": "document", "output": "text", "program": program}}
}

func withoutStamps(data []byte) []byte { return data[len(stamps.Find(data)):] }

func stampsOf(data []byte) map[string]string {
	answers := map[string]string{}
	for _, match := range stamp.FindAllSubmatch(stamps.Find(data), -1) {
		answers[string(match[1])] = string(match[2])
	}
	return answers
}

// checkLookups requires that all ports got the same answer of each lookup, in their repeats too.
func (h *history) checkLookups(in *input) *violation {
	seen := map[string]string{}
	for _, place := range h.placesWith(in) {
		for _, a := range h.arrivals[place][in.number] {
			for port, answer := range a.lookups {
				if other := seen[port]; other != "" && other != answer {
					return &violation{diverged, fmt.Sprintf("%v arrived at %s with the answer %s of %s, and another copy has %s", in, place, answer, port, other)}
				}
				seen[port] = answer
			}
		}
	}
	return nil
}

func TestOracleChecksLookups(t *testing.T) {
	for second, want := range map[string]string{"<crm=1>": "", "<stock=2><crm=1>": "", "<crm=2>": diverged, "<stock=1><crm=2>": diverged} {
		r := newCheckedRun(tree{inKey + "to": list("out", "other")})
		for place, prefix := range map[string]string{"file-out": "<crm=1>", "file-other": second} {
			r.noteArrivals(place, []taken{{data: append([]byte(prefix), r.inputs[0].content()...)}})
		}
		wantViolation(t, second, r.judge(false), want)
	}
}
