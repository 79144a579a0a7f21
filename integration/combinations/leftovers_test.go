//go:build linux

package combinations

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

const cleanupPostponed = "cleanup-postponed"

// stagedName matches a port's temporary files under each value of temporary_names.
var stagedName = regexp.MustCompile(`^\.?fairlead-.*\.part$|^FL\w{6}\.TMP$`)

// withoutAbandoned drops the temporary files that docs/reference/files.md allows to remain at a place.
func (h *history) withoutAbandoned(place string, files []string) []string {
	return slices.DeleteFunc(files, func(file string) bool {
		info, err := os.Stat(file)
		return err == nil && h.mayAbandon(place, info.Name(), info.ModTime())
	})
}

func (h *history) mayAbandon(place, name string, written time.Time) bool {
	if !stagedName.MatchString(name) || !h.faultSince(written, interruptsAt(place)) {
		return false
	}
	return h.lostCleanup(place, written) || h.mayBeOfDiscardedRequest(place, name)
}

// lostCleanup reports whether an owner that had postponed removals at a place can have crashed since.
func (h *history) lostCleanup(place string, written time.Time) bool {
	d := h.deployment()
	for id := range get[tree](d, ports) {
		postponed := slices.ContainsFunc(h.events, func(e api.Event) bool {
			aboutPort := e.Kind == cleanupPostponed && strings.Contains(e.Text, nameOf(d, ports, id)+":")
			return aboutPort && h.faultSince(e.At, isCrash)
		})
		if postponed && baseOf(text(d, ports, id, "at")) == place {
			return h.faultSince(written, isCrash)
		}
	}
	return false
}

// mayBeOfDiscardedRequest reports whether a file can be the upload of a request that no port had yet.
// Such a request is left to its sender, whose repeat gets a new ID and so does not find the file.
func (h *history) mayBeOfDiscardedRequest(place, name string) bool {
	hasID := strings.Contains(name, "fairlead-")
	if !hasID || slices.ContainsFunc(h.inputs, func(in *input) bool { return in.message != "" && strings.Contains(name, in.message) }) {
		return false
	}
	return slices.ContainsFunc(h.inputs, func(in *input) bool {
		senderWaits := isSender(in.source) && !h.currentPlan(in).stores()
		return senderWaits && h.anyTarget(in, func(t target) bool { return !t.queued && baseOf(text(t.port, "at")) == place })
	})
}

func TestOracleExcusesOnlyAbandonedFiles(t *testing.T) {
	crash := time.Now()
	before, after := crash.Add(-time.Second), crash.Add(time.Second)
	postponed := func(port string, at time.Time) []api.Event {
		return []api.Event{{Kind: cleanupPostponed, At: at, Text: "port " + port + ": temporary files may remain"}}
	}
	for name, test := range map[string]struct {
		source, id string
		written    time.Time
		events     []api.Event
		want       bool
	}{
		"discarded request":         {"http-in", "first", before, nil, true},
		"accepted request":          {"http-in", "accepted", before, nil, false},
		"request after the crash":   {"http-in", "first", after, nil, false},
		"file":                      {"file-in", "first", before, nil, false},
		"postponed before a crash":  {"file-in", "first", before, postponed("out", before), true},
		"postponed after the crash": {"file-in", "first", before, postponed("out", after), false},
		"postponed at another port": {"file-in", "first", before, postponed("other", before), false},
	} {
		d := tree{locations: tree{"in": tree{"at": test.source, "to": list("out")}}, ports: tree{"out": tree{"at": "file-out"}}}
		h := history{
			inputs:   []*input{{number: 1, source: test.source, message: "accepted"}},
			versions: []version{{deployment: d}}, faults: []fault{{until: crash}}, events: test.events,
		}
		if got := h.mayAbandon("file-out", ".fairlead-"+test.id+".part", test.written); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

func TestOracleKnowsEveryKindOfTemporaryName(t *testing.T) {
	crash := time.Now()
	before := crash.Add(-time.Second)
	h := history{versions: []version{{deployment: tree{ports: tree{"out": tree{"at": "file-out"}}}}}, faults: []fault{{until: crash}}}
	for name, temporary := range map[string]bool{
		".fairlead-1.part": true, "fairlead-1.part": true, "FL2EHHGK.TMP": true, "fairlead-claim-1.claim": false, "order.TMP": false,
	} {
		h.events = nil
		if h.mayAbandon("file-out", name, before) {
			t.Errorf("%s may remain without a %s event", name, cleanupPostponed)
		}
		h.events = []api.Event{{Kind: cleanupPostponed, At: before, Text: "port out: temporary files may remain"}}
		if got := h.mayAbandon("file-out", name, before); got != temporary {
			t.Errorf("%s: got %t, want %t", name, got, temporary)
		}
	}
}
