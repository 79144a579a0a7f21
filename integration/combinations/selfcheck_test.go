//go:build linux

package combinations

import (
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestScenarioRoundTripsThroughFile(t *testing.T) {
	for i := range uint64(350) {
		seed := networkSeeds - 100 + i
		if i >= 300 {
			seed = callSeeds + i - 300
		} else if i >= 200 {
			seed = partnerSeeds + i - 200
		}
		s := generate(seed)
		again, err := parseScenario([]byte(s.String()))
		if err != nil || !reflect.DeepEqual(again, s) {
			t.Fatalf("seed %d: error %v; got\n%v\nwant\n%v", seed, err, again, s)
		}
		if !reflect.DeepEqual(generate(seed), s) {
			t.Fatalf("seed %d gives different scenarios", seed)
		}
	}
}

func TestEveryEventIsGenerated(t *testing.T) {
	missing := keys(actions)
	for seed := range uint64(200) {
		for _, r := range seedRanges {
			missing = slices.DeleteFunc(missing, generate(r.first+seed).has)
		}
	}
	if len(missing) > 0 {
		t.Errorf("never generated: %v", missing)
	}
}

func TestNamedScenariosHaveDescription(t *testing.T) {
	files, _ := filepath.Glob(filepath.Join("testdata", "*.yaml"))
	for _, file := range files {
		if s, err := loadScenario(file); err != nil || s.About == "" {
			t.Errorf("%s: want a scenario with `about`; error: %v", file, err)
		}
	}
}

func TestShrinkingMinimizesScenario(t *testing.T) {
	fails := func(s scenario) bool {
		return s.has("kill") && anyLocation(s.Deployment, func(l tree) bool { return get[bool](l, "endpoint", "claim") })
	}
	for seed, shrunk := uint64(0), 0; shrunk < 5; seed++ {
		s := generate(seed)
		if !fails(s) {
			continue
		}
		shrunk++
		got := shrink(s, fails)
		ids := keys(get[tree](got.Deployment, locations))
		if !fails(got) || len(got.Events) != 1 || len(ids) != 1 || len(get[tree](got.Deployment, ports)) > 1 ||
			len(get[tree](got.Deployment, locations, ids[0], "endpoint")) != 1 {
			t.Errorf("seed %d shrinks to\n%v", seed, got)
		}
	}
}

func TestOracleKnowsWhereEachLineBelongs(t *testing.T) {
	const in = "receive_locations.in."
	base := tree{
		locations: tree{"in": tree{"at": "file-in", "to": list("out"), "failed_to": "errors", "steps": []any{splitStep(1), filterStep, failingStep}}},
		ports:     tree{"out": tree{"at": "file-out"}, "errors": tree{"at": "file-errors"}},
	}
	for name, test := range map[string]struct {
		onBadPart       string
		arrived, failed []int
		want            string
	}{
		"bad part":              {"fail_part", []int{1, 3}, []int{4}, ""},
		"missing part":          {"fail_part", []int{1}, []int{4}, lost},
		"part twice":            {"fail_part", []int{1, 3, 3}, []int{4}, duplicated},
		"dropped part arrives":  {"fail_part", []int{1, 2, 3}, []int{4}, misrouted},
		"bad item":              {"fail_item", nil, []int{1, 2, 3, 4}, ""},
		"part of a failed item": {"fail_item", []int{1}, []int{1, 2, 3, 4}, misrouted},
	} {
		h := history{versions: []version{{deployment: edited(base, tree{in + "on_bad_part": test.onBadPart})}}}
		h.arrivals = map[string]map[int][]arrival{"file-out": {}, "file-errors": {}}
		for n := range maxLines {
			h.inputs = append(h.inputs, &input{number: n + 1, name: "a.csv", source: "file-in"})
		}
		joinIntoFiles(h.inputs)
		for place, numbers := range map[string][]int{"file-out": test.arrived, "file-errors": test.failed} {
			for _, n := range numbers {
				h.arrivals[place][n] = append(h.arrivals[place][n], arrival{})
			}
		}
		if found := h.judge(true); (len(found) == 0) != (test.want == "") || len(found) > 0 && found[0].kind != test.want {
			t.Errorf("%s: got %v, want %q", name, found, test.want)
		}
	}
}

func TestOracleDetectsViolations(t *testing.T) {
	const in, out = "receive_locations.in.", "send_ports.out."
	base := tree{
		locations: tree{"in": tree{"at": "file-in", "to": list("out")}},
		ports:     tree{"out": tree{"at": "file-out"}, "spare": tree{"at": "file-spare"}},
	}
	appends := tree{out + "endpoint.if_exists": "append"}
	replaces := tree{out + "endpoint.name": "{{file.name}}"}
	for name, test := range map[string]struct {
		// settings change the first deployment, and edit makes a second one from it.
		settings, edit tree
		// arrived and atSpare are input numbers in the order of their arrival.
		arrived, atSpare          []int
		sameName, crash, rejected bool
		drainExpired              bool
		event, want               string
	}{
		"delivered":                    {arrived: []int{2, 1}},
		"missing":                      {arrived: []int{2}, want: lost},
		"at the wrong place":           {arrived: []int{1, 2}, atSpare: []int{1}, want: misrouted},
		"at the backup":                {settings: tree{out + "backup": "spare"}, arrived: []int{1}, atSpare: []int{2}},
		"at the port and its backup":   {settings: tree{out + "backup": "spare"}, arrived: []int{1, 2}, atSpare: []int{2}, want: duplicated},
		"at the backup in any order":   {settings: tree{out + "backup": "spare"}, atSpare: []int{2, 1}},
		"in order":                     {settings: tree{in + "ordered": true}, arrived: []int{1, 2}},
		"out of order":                 {settings: tree{in + "ordered": true}, arrived: []int{2, 1}, want: reordered},
		"file twice after a crash":     {arrived: []int{1, 1, 2}, crash: true, event: possibleDuplicate, want: duplicated},
		"appended twice, reported":     {settings: appends, arrived: []int{1, 1, 2}, crash: true, event: possibleDuplicate},
		"appended twice, not reported": {settings: appends, arrived: []int{1, 1, 2}, crash: true, want: duplicated},
		"appended twice, no crash":     {settings: appends, arrived: []int{1, 1, 2}, event: possibleDuplicate, want: duplicated},
		"drain expired, reported":      {settings: appends, arrived: []int{1, 1, 2}, drainExpired: true, event: possibleDuplicate},
		"drain expired, not reported":  {settings: appends, arrived: []int{1, 1, 2}, drainExpired: true, want: duplicated},
		"drain expired, file twice":    {arrived: []int{1, 1, 2}, drainExpired: true, event: possibleDuplicate, want: duplicated},
		"idempotent request twice": {
			settings: tree{out + "at": "http-out", out + "endpoint.idempotent": true},
			arrived:  []int{1, 1, 2}, crash: true, event: possibleDuplicate, want: duplicated,
		},
		"other request twice, reported": {settings: tree{out + "at": "http-out"}, arrived: []int{1, 1, 2}, crash: true, event: possibleDuplicate},
		"rejected":                      {rejected: true, arrived: []int{2}},
		"rejected, but arrived":         {rejected: true, arrived: []int{1, 2}, want: misrouted},
		"at least once after a crash":   {settings: tree{in + "delivery": "at-least-once"}, arrived: []int{1, 1, 2}, crash: true},
		"at least once without a crash": {settings: tree{in + "delivery": "at-least-once"}, arrived: []int{1, 1, 2}, want: duplicated},
		"overwritten, reported":         {settings: replaces, sameName: true, arrived: []int{2}, event: fileReplaced},
		"overwritten, not reported":     {settings: replaces, sameName: true, arrived: []int{2}, want: lost},
		"two missing, one report":       {settings: replaces, sameName: true, event: fileReplaced, want: lost},
		"removed after a trial run": {
			settings: tree{in + "endpoint.after_delivery": "keep"},
			edit:     tree{in + "endpoint.after_delivery": "delete", out + "at": "file-real"},
			arrived:  []int{1, 2}, want: lost,
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := history{versions: []version{{deployment: edited(base, test.settings)}}, arrivals: map[string]map[int][]arrival{}}
			if test.edit != nil {
				h.versions = append(h.versions, version{deployment: edited(h.deployment(), test.edit)})
			}
			h.inputs = []*input{{number: 1, name: "a.csv", source: "file-in", batch: 1}, {number: 2, name: "b.csv", source: "file-in", batch: 1}}
			h.inputs[0].rejected = test.rejected
			if test.sameName {
				h.inputs[1].name = "a.csv"
			}
			if test.crash {
				h.faults = []fault{{until: time.Now()}}
			}
			if test.drainExpired {
				h.drainExpired = time.Now()
			}
			h.events = []api.Event{{Kind: test.event, Text: "a.csv at port out"}}
			for place, numbers := range map[string][]int{text(h.versions[0].deployment, ports, "out", "at"): test.arrived, "file-spare": test.atSpare} {
				h.arrivals[place] = map[int][]arrival{}
				for i, n := range numbers {
					h.arrivals[place][n] = append(h.arrivals[place][n], arrival{rank: int64(i + 1)})
				}
			}
			found := h.judge(true)
			if (len(found) == 0) != (test.want == "") || slices.ContainsFunc(found, func(v violation) bool { return v.kind != test.want }) {
				t.Errorf("got %v, want %q", found, test.want)
			}
		})
	}
}
