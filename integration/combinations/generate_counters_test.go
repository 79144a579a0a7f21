//go:build linux

package combinations

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"testing"
)

// misnumbered means that a number was repeated, skipped, changed or out of order.
const misnumbered = "misnumbered"

const firstNumber = 95

// numberedName matches a file name with a key and a number.
var numberedName = regexp.MustCompile(`^(.+)_(\d{6})\.numbered$`)

// generateCounters feeds ports that share a counter from two hosts, during failovers. Every fourth
// seed numbers batches.
func generateCounters(seed uint64) scenario {
	g := &batchGenerator{generator: &generator{rng: rand.New(rand.NewPCG(seed, 0)), d: tree{}, hosts: []string{mainHost, "second"}}}
	g.s = scenario{Nodes: 3, LowCPU: true}
	g.ordered = g.chance(40)
	if seed%4 == 3 {
		g.addBatchPort()
	} else {
		g.port, _ = g.add(ports, pick(g.generator, "file", "ftp"), "out")
	}
	for _, host := range g.hosts {
		g.addFeeder(host)
	}
	g.numberFiles()
	g.s.Deployment = clone(g.d)

	g.feed(30)
	g.emit(event{Do: "kill", At: pick(g.generator, g.hosts...), Failover: true, After: 1}, event{Do: "progress"})
	g.feed(12)
	g.crash()
	g.emit(event{Do: "progress"})

	place := text(g.d, ports, g.port, "at")
	g.emit(event{Do: "down", At: place})
	g.feed(4)
	g.emit(event{Do: "settle"})
	if g.chance(50) {
		g.emit(g.deploy(tree{ports + "." + g.port + ".as": g.name("renamed")}))
	} else {
		g.emit(event{Do: pick(g.generator, "move", "drain", "restart"), At: mainHost})
	}
	g.emit(event{Do: "up", At: place}, event{Do: "progress"})
	return g.s
}

// numberFiles makes every port that writes files name them by one counter.
func (g *batchGenerator) numberFiles() {
	counter := tree{"start": firstNumber, "digits": 6, "max": 500_000, "wrap": g.chance(50)}
	key := "all"
	if !hasBatches(g.d) && g.chance(50) {
		key = "{{fairlead.location}}"
		counter["per"] = key
	}
	set(g.d, "counters.file", counter)
	for id := range get[tree](g.d, ports) {
		p := get[tree](g.d, ports, id)
		if !isFolder(adapterOf(text(p, "at"))) {
			continue
		}
		set(p, "endpoint.name", key+"_{{counter.file}}.numbered")
		set(p, "endpoint.if_exists", "replace")
		if p["batch"] != nil {
			p = get[tree](p, "batch")
		}
		p["counters"] = list("file")
	}
}

// numberedFile identifies a file by its place and its first input.
type numberedFile struct {
	place string
	in    *input
}

// checkNumbers requires one number for each file, and one file for each number.
func (h *history) checkNumbers(final bool) (found []violation) {
	add := func(format string, args ...any) {
		found = append(found, violation{misnumbered, fmt.Sprintf(format, args...)})
	}
	sequences := map[string]map[int]numberedFile{}
	for _, in := range h.inputs {
		for _, place := range h.placesWith(in) {
			copies := h.arrivals[place][in.number]
			for _, a := range copies {
				name := a.form.name
				match := numberedName.FindStringSubmatch(name)
				if match == nil || a.line > 0 {
					continue
				}
				if name != copies[0].form.name && !in.restored {
					add("%v arrived at %s as %s and with another number", in, place, name)
				}
				key := match[1]
				n, _ := strconv.Atoi(match[2])
				if sequences[key] == nil {
					sequences[key] = map[int]numberedFile{}
				}
				file := numberedFile{place, in}
				if other, used := sequences[key][n]; used && other != file {
					add("both %v at %s and %v at %s are %s", other.in, other.place, in, place, name)
				}
				sequences[key][n] = file
			}
		}
	}
	for _, key := range keys(sequences) {
		if problem := h.checkSequence(sequences[key], final); problem != "" {
			add("key %s: %s", key, problem)
		}
	}
	return found
}

// checkSequence finds a gap, or numbers that contradict the order of an ordered flow.
func (h *history) checkSequence(files map[int]numberedFile, final bool) string {
	// A request that fails gives up its number, and an operator skips some after a restore.
	mayHaveGaps := !final || !h.restoredAt.IsZero() || slices.ContainsFunc(h.inputs, func(in *input) bool { return isSender(in.source) })
	latest := map[[2]string]*input{} // by source and place
	for i, n := range slices.Sorted(maps.Keys(files)) {
		if n != firstNumber+i && !mayHaveGaps {
			return fmt.Sprintf("%d was skipped", firstNumber+i)
		}
		in := files[n].in
		flow := [2]string{in.source, files[n].place}
		ordered := in.batch != 0 && get[bool](h.currentPlan(in).location, "ordered")
		if before := latest[flow]; ordered && before != nil {
			if before.batch == in.batch && before.number > in.number {
				return fmt.Sprintf("%v has a lower number than %v", before, in)
			}
		}
		latest[flow] = in
	}
	return ""
}

func TestOracleChecksNumbers(t *testing.T) {
	for second, want := range map[int]int{firstNumber: 1, firstNumber + 1: 0, firstNumber + 2: 1} {
		h := history{arrivals: map[string]map[int][]arrival{"file-out": {}}}
		for i, n := range []int{firstNumber, second} {
			h.inputs = append(h.inputs, &input{number: i + 1})
			h.arrivals["file-out"][i+1] = []arrival{{form: form{name: fmt.Sprintf("all_%06d.numbered", n)}}}
		}
		if got := h.checkNumbers(true); len(got) != want {
			t.Errorf("%d after %d: got %v, want %d violations", second, firstNumber, got, want)
		}
	}
}
