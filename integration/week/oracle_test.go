//go:build linux

package week

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"
)

// An item is one version of a record, as a partner sends it.
type item struct {
	record, version int
	name, content   string
	// pause is how long the sender stalls, twice, while it uploads the item.
	pause time.Duration
	// outputs must each arrive once. A bad item has none.
	outputs []output
	// superseded means that a correction followed, so this version need not arrive.
	superseded bool
	// extraCalls is how often an HTTP request for the item may be repeated.
	extraCalls int
}

// tag identifies the item in its content. It is a number of fixed width, which every format allows.
func (it *item) tag() string { return fmt.Sprintf("77%05d%d", it.record, it.version) }

var anyTag = regexp.MustCompile(`77\d{6}`)

// unknownTag is a tag that web services reject.
const unknownTag = "77999999"

type output struct{ port, content string }

// An arrival is a message that a destination has received.
type arrival struct {
	content string
	at      time.Time
	// name is set for a file.
	name string
}

// A finding is a failed check.
type finding struct{ check, detail string }

// An oracle judges one flow by what went in and what came out.
type oracle struct {
	items    []*item
	arrivals map[output][]time.Time
	// calls counts HTTP requests by tag, and numbers counts X12 interchanges by control number.
	calls, numbers map[string]int
	// excused is the number of duplicates that each port may deliver, because it has reported them.
	excused map[string]int
}

func newOracle() *oracle {
	return &oracle{arrivals: map[output][]time.Time{}, calls: map[string]int{}, numbers: map[string]int{}, excused: map[string]int{}}
}

func (o *oracle) sent(it *item) {
	for _, earlier := range o.items {
		if earlier.record == it.record {
			earlier.superseded = true
		}
	}
	o.items = append(o.items, it)
}

func (o *oracle) received(port string, a arrival) {
	out := output{port, normalize(a.content)}
	o.arrivals[out] = append(o.arrivals[out], a.at)
	if match := ownInterchange.FindStringSubmatch(a.content); match != nil {
		o.numbers[match[1]]++
	}
}

// receivedBatch records the rows of one file. A file that has only repeats is one duplicate, which needs
// one report. In any other file, each repeated row needs its own.
func (o *oracle) receivedBatch(port string, rows []arrival) {
	isNew := func(row arrival) bool { return len(o.arrivals[output{port, normalize(row.content)}]) == 0 }
	if !slices.ContainsFunc(rows, isNew) {
		o.excused[port] += len(rows) - 1
	}
	for _, row := range rows {
		o.received(port, row)
	}
}

// missing reports whether a destination still lacks an item.
func (o *oracle) missing(it *item) bool {
	return !it.superseded && slices.ContainsFunc(it.outputs, func(out output) bool { return len(o.arrivals[out]) == 0 })
}

// judge returns everything that has gone wrong so far.
func (o *oracle) judge() (found []finding) {
	report := func(check, format string, args ...any) {
		found = append(found, finding{check, fmt.Sprintf(format, args...)})
	}
	unexpected, excused := maps.Clone(o.arrivals), maps.Clone(o.excused)
	for _, it := range o.items {
		if o.missing(it) {
			report("missing", "%s (%s) has not arrived", it.name, it.tag())
		}
		if calls := o.calls[it.tag()]; calls > 1+it.extraCalls {
			report("calls", "%s caused %d calls, want at most %d", it.name, calls, 1+it.extraCalls)
		}
		for _, out := range it.outputs {
			delete(unexpected, out)
			if copies := len(o.arrivals[out]); copies > 1 {
				excused[out.port] -= copies - 1
				if excused[out.port] < 0 {
					report("duplicate", "%s arrived %d times at %s", it.name, copies, out.port)
				}
			}
			if o.arrivedAfterCorrection(it, out.port) {
				report("stale", "version %d of %s arrived at %s after its correction", it.version, it.name, out.port)
			}
		}
	}
	for out := range unexpected {
		report("content", "%s received %.300q", out.port, out.content)
	}
	if calls := o.calls[unknownTag]; calls > 1 {
		report("calls", "a rejected request was sent %d times", calls)
	}
	for number, uses := range o.numbers {
		if uses > 1 {
			report("number", "the control number %s was used %d times", number, uses)
		}
	}
	return found
}

func (o *oracle) arrivedAfterCorrection(old *item, port string) bool {
	for _, it := range o.items {
		if it.record == old.record && !it.superseded && !o.missing(it) {
			return o.lastArrival(old, port).After(o.lastArrival(it, port))
		}
	}
	return false
}

func (o *oracle) lastArrival(it *item, port string) (last time.Time) {
	for _, out := range it.outputs {
		for _, at := range o.arrivals[out] {
			if out.port == port && at.After(last) {
				last = at
			}
		}
	}
	return last
}
