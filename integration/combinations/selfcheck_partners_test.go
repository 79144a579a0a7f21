//go:build linux

package combinations

import (
	"bytes"
	"compress/gzip"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

const inKey, outKey = "receive_locations.in.", "send_ports.out."

// newCheckedRun returns a strict run without processes. Its inputs are a.csv and b.xml.
func newCheckedRun(settings tree) *run {
	base := tree{
		locations: tree{"in": tree{"at": "file-in", "to": list("out")}},
		ports:     tree{"out": tree{"at": "file-out"}, "other": tree{"at": "file-other"}},
	}
	return &run{history: history{
		strict: true, versions: []version{{deployment: edited(base, settings)}},
		inputs:   []*input{{number: 1, name: "a.csv", source: "file-in"}, {number: 2, name: "b.xml", source: "file-in"}},
		arrivals: map[string]map[int][]arrival{}, garbage: map[string][]string{},
	}}
}

func (r *run) arrive(place string, numbers ...int) {
	for i, n := range numbers {
		r.noteArrivals(place, []taken{{data: r.inputs[n-1].content(), rank: int64(i + 1)}})
	}
}

func wantViolation(t *testing.T, name string, found []violation, want string) {
	t.Helper()
	if (len(found) == 0) != (want == "") || slices.ContainsFunc(found, func(v violation) bool { return v.kind != want }) {
		t.Errorf("%s: got %v, want %q", name, found, want)
	}
}

func TestPartnerSampleHasEveryTrait(t *testing.T) {
	for want := range traitCount {
		if !slices.ContainsFunc(rangeOf(partnerSeeds).sampleSeeds(), func(seed uint64) bool { return newPartnerGenerator(seed).has(want) }) {
			t.Errorf("no seed has trait %d", want)
		}
	}
}

func TestOracleChecksNamesAndContent(t *testing.T) {
	plain := content(1, 0)
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	w.Write(plain)
	w.Close()
	compresses := tree{outKey + "steps": []any{compressStep}}
	withID := tree{outKey + "endpoint.name": "{{fairlead.id}}_{{filename}}"}
	chain := tree{
		inKey + "steps": []any{splitStep(1)}, inKey + "to": list("other"), "send_ports.other.at": "queue-q",
		"receive_locations.from": tree{"at": "queue-q", "to": list("out"), "steps": []any{renameStep}},
	}
	for name, test := range map[string]struct {
		settings tree
		file     string
		data     []byte
		want     string
	}{
		"unchanged":             {nil, "a.csv", plain, ""},
		"another input's name":  {nil, "b.xml", plain, misnamed},
		"with an ID":            {withID, "01a2b94b-8327-7649-bfd1-72c1bbfffc17_a.csv", plain, ""},
		"without its ID":        {withID, "_a.csv", plain, misnamed},
		"part behind a queue":   {chain, "new-a-000001.csv", plain, ""},
		"name lost in a queue":  {chain, "new-a.csv", plain, misnamed},
		"compressed":            {compresses, "a.csv.gz", packed.Bytes(), ""},
		"not compressed":        {compresses, "a.csv.gz", plain, corrupted},
		"compressed by mistake": {nil, "a.csv", packed.Bytes(), corrupted},
		"truncated":             {nil, "a.csv", plain[:len(plain)-1], corrupted},
		"two files in one":      {nil, "a.csv", slices.Concat(plain, content(2, 0)), corrupted},
	} {
		r := newCheckedRun(test.settings)
		setDefault(r.deployment(), outKey+"endpoint.name", "{{filename}}")
		r.noteArrivals("file-out", []taken{{name: test.file, data: test.data}})
		wantViolation(t, name, r.judge(false), test.want)
	}
}

func TestOracleWantsACopyFromEachPortOfASharedPlace(t *testing.T) {
	r := newCheckedRun(tree{inKey + "to": list("out", "other"), outKey + "at": "nats-out+a", "send_ports.other.at": "nats-out+b"})
	r.arrive("nats-out+a", 1, 2)
	wantViolation(t, "one port", r.judge(true), lost)
	r.arrive("nats-out+b", 1, 2)
	wantViolation(t, "both ports", r.judge(true), "")
}

func TestOracleWantsARefusedInputSuspended(t *testing.T) {
	r := newCheckedRun(tree{outKey + "at": "sql-out"})
	bad, good := r.inputs[0], r.inputs[1]
	bad.size = badSize
	if !isBad(bad.content()) || isBad(good.content()) || !r.maySuspend(bad, bad.put) || r.maySuspend(good, good.put) {
		t.Error("only the bad input may be refused and suspended")
	}
	r.arrive("sql-out", 2)
	wantViolation(t, "removed silently", r.judge(true), lost)
	bad.wasSuspended = true
	wantViolation(t, "suspended", r.judge(true), "")
}

func TestOracleKeepsASlowUploadInOrder(t *testing.T) {
	r := newCheckedRun(tree{inKey + "ordered": true})
	r.arrive("file-out", 2, 1)
	wantViolation(t, "during one listing", r.judge(true), "")
	r.inputs[0].growing = true
	wantViolation(t, "listed first", r.judge(true), reordered)
}

func TestOracleJudgesCopiesAfterARestore(t *testing.T) {
	for name, test := range map[string]struct {
		inDoubt, event, want string
		resumed              bool
	}{
		"silent":        {want: duplicated},
		"reported":      {event: possibleDuplicate},
		"not suspended": {inDoubt: "suspend", event: possibleDuplicate, want: duplicated},
		"resumed":       {inDoubt: "suspend", event: possibleDuplicate, resumed: true},
	} {
		r := newCheckedRun(tree{outKey + "in_doubt": test.inDoubt})
		in := r.inputs[0]
		in.restored, in.resumed = true, test.resumed
		r.events = []api.Event{{Kind: test.event, Text: "a.csv at port out"}}
		r.arrive("file-out", 1, 1, 2)
		wantViolation(t, name, r.judge(true), test.want)
	}

	r := newCheckedRun(tree{inKey + "steps": []any{splitStep(1)}})
	joinIntoFile(r.inputs)
	r.inputs[0].restored, r.inputs[1].restored = true, true
	r.events = []api.Event{{Kind: possibleDuplicate, Text: "a-000001.csv at port out"}}
	r.arrive("file-out", 1, 2, 1, 2)
	wantViolation(t, "two parts, one report", r.judge(true), duplicated)
}

func TestOracleKnowsWhichInputMustArrive(t *testing.T) {
	routed := tree{inKey + "to": nil, outKey + "at": "file-out/a", "routes": []any{
		tree{"when": endsWith("file", ".csv"), "to": list("out")},
		tree{"when": endsWith("file", ".xml"), "to": list("other")},
	}}
	ordered := tree{inKey + "ordered": true}
	for name, test := range map[string]struct {
		settings tree
		stopped  string
		faults   []fault
		// delivered and suspended apply to the first input. want is an input's number, or 0.
		delivered, suspended bool
		want                 int
	}{
		"clear path":                      {want: 1},
		"delivered":                       {delivered: true, want: 2},
		"beside a closed window":          {settings: tree{outKey + "window": closedWindow}, want: 2},
		"beside a stopped port":           {stopped: "out", want: 2},
		"beside an outage":                {faults: []fault{{place: "file-out"}}, want: 2},
		"after an outage":                 {faults: []fault{{place: "file-out", until: time.Now()}}, want: 1},
		"source down":                     {faults: []fault{{place: "file-in"}}},
		"host stopped":                    {stopped: mainHost},
		"ordered, behind a waiting input": {settings: ordered, stopped: "out"},
		"ordered, behind a suspension":    {settings: ordered, suspended: true, want: 2},
		"held by a suspension":            {settings: tree{inKey + "ordered": true, inKey + "on_failure": "hold"}, suspended: true},
	} {
		r := newCheckedRun(routed)
		r.versions[0].deployment, r.faults = edited(r.deployment(), test.settings), test.faults
		r.inputs[0].atSource, r.inputs[1].atSource, r.inputs[0].isSuspended = true, true, test.suspended
		if test.delivered {
			r.arrive("file-out/a", 1)
		}
		in := r.deliverable(map[string]bool{test.stopped: true})
		if got := slices.Index(r.inputs, in) + 1; got != test.want {
			t.Errorf("%s: got input %d, want %d", name, got, test.want)
		}
	}
}
