package overlap

import (
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
)

// Location is an enabled receive location.
type Location struct {
	Name, Adapter string
	// Source is equal for the locations and ports of an adapter that use the same server or broker.
	Source   string
	Rules    Rules
	Endpoint Endpoint
	// Steps means that steps may rename, change or drop the messages.
	Steps bool
	// Batches means that a port sends batches, which have names of their own.
	Batches bool
	// Owners are the nodes that may run the endpoint; empty means all.
	Owners []string
}

// Port is a send port whose adapter declares what it writes. Its Rules are those of the send schema.
type Port Location

// Trigger tells which of a location's messages go to a port.
type Trigger int

// The triggers, from weakest to strongest.
const (
	// Indirect is for a port that routing does not choose, such as a backup port.
	Indirect Trigger = iota + 1
	// Conditional is for a port that a route with a condition lists.
	Conditional
	// Unconditional is for a port that gets every message.
	Unconditional
)

// hop is a way for messages to get from one location to another, or to the same one.
type hop struct {
	from, to *reader
	port     *Port
	// certain means that every item of from becomes an item of to.
	certain bool
}

// Loop is a flow that reads its own output, or may do so.
type Loop struct {
	// Locations[i] sends to Ports[i], whose output the next location reads. The first follows the last.
	Locations, Ports []string
	// Certain means that every message circulates forever.
	Certain bool
}

// LoopRemedy tells how to end a loop.
const LoopRemedy = "send the output somewhere else, or change the location so that it skips the output"

func loopOf(hops []hop) (l Loop) {
	for _, h := range hops {
		l.Locations = append(l.Locations, h.from.Name)
		l.Ports = append(l.Ports, h.port.Name)
	}
	return l
}

func (l Loop) path() string {
	var names []string
	for i, location := range l.Locations {
		names = append(names, "location "+location, "port "+l.Ports[i])
	}
	return strings.Join(append(names, names[0]), " -> ")
}

// Problem describes the loop.
func (l Loop) Problem() string {
	if l.Certain {
		return "the flow reads its own output (" + l.path() + "), so every message would be delivered repeatedly"
	}
	return "the flow may read its own output (" + l.path() + "), so messages could be delivered repeatedly"
}

// Flows records which locations read the output of which ports. Safe for concurrent use.
type Flows struct {
	hops map[string][]hop // by the location where they start
	// loops has the shortest loop from each location that is in one, preferring a certain loop.
	loops map[string]Loop
	// batches has the hops of loops through ports with batches, by the location that picks up the closed batches.
	batches   map[string]hop
	neighbors map[string]*neighbors // by location
}

// NewFlows connects the ports to the locations. sends returns the ports that a location sends to.
func NewFlows(locations []Location, ports []Port, sends func(location string) map[string]Trigger) *Flows {
	f := &Flows{hops: map[string][]hop{}, loops: map[string]Loop{}, batches: map[string]hop{}}
	f.neighbors = neighborsByLocation(locations, ports)
	readers, readersOf := findReaders(locations, ports)
	for _, from := range readers {
		triggers := sends(from.Name)
		for i := range ports {
			port := &ports[i]
			if len(readersOf[i]) > 0 && triggers[port.Name] != 0 {
				f.connect(from, port, triggers[port.Name], readersOf[i])
			}
		}
	}
	for _, r := range readers {
		for _, certain := range []bool{true, false} {
			if loop, ok := f.shortestLoop(r, certain); ok {
				f.loops[r.Name] = loop
				break
			}
		}
	}
	for location := range f.loops {
		for _, h := range f.hops[location] {
			if h.port.Batches {
				f.batches[h.port.Name+batchconfig.LocationSuffix] = h
			}
		}
	}
	return f
}

// findReaders returns the locations that may read the output of any port, and those for each port.
func findReaders(locations []Location, ports []Port) (all []*reader, byPort [][]*reader) {
	type place struct{ source, directory string }
	// A deployment can have thousands of endpoints, so each port is compared only with the locations
	// in and above its directory, and with those below it if it has placeholders.
	at, below := map[place][]int{}, map[place][]int{}
	for i, l := range locations {
		levels := prefixes(l.Rules.Path(l.Endpoint))
		own := place{l.Source, levels[len(levels)-1]}
		at[own] = append(at[own], i)
		for _, level := range levels[:len(levels)-1] {
			below[place{l.Source, level}] = append(below[place{l.Source, level}], i)
		}
	}
	readers := map[int]*reader{}
	byPort = make([][]*reader, len(ports))
	for i, p := range ports {
		fixed, _, varies := strings.Cut(p.Rules.pathIn(p.Endpoint, p.Rules.writes.Directory), "{{")
		var candidates []int
		if varies {
			fixed = fixed[:strings.LastIndexByte(fixed, '/')]
			candidates = slices.Clone(below[place{p.Source, fixed}])
		}
		for _, level := range prefixes(fixed) {
			candidates = append(candidates, at[place{p.Source, level}]...)
		}
		for _, j := range candidates {
			r, known := readers[j]
			if !known {
				r = newReader(locations[j])
				readers[j] = r
			}
			if r != nil {
				byPort[i] = append(byPort[i], r)
			}
			if r != nil && !known {
				all = append(all, r)
			}
		}
	}
	return all, byPort
}

// prefixes returns "", "/a" and "/a/b" for /a/b.
func prefixes(directory string) []string {
	all := []string{""}
	for _, name := range elements(directory) {
		all = append(all, all[len(all)-1]+"/"+name)
	}
	return all
}

// connect adds the hops from a location through one of its ports.
func (f *Flows) connect(from *reader, port *Port, trigger Trigger, candidates []*reader) {
	hasSteps := from.Steps || port.Steps
	certain := trigger == Unconditional && !hasSteps
	out := outputOf(port, func(placeholder string) string {
		if pattern, ok := runtimePattern(placeholder); ok {
			return pattern
		}
		if !from.isFileName(placeholder) {
			certain = false // a message that lacks the property is not sent
			return "*"
		}
		if hasSteps || port.Batches || !from.Rules.Files {
			return "*"
		}
		return from.options.Pattern
	})
	for _, to := range candidates {
		if c := to.picks(port, out); c != never {
			f.hops[from.Name] = append(f.hops[from.Name], hop{from, to, port, certain && c == always && to.acceptsSizesOf(from)})
		}
	}
}

// runtimePattern returns the pattern for a placeholder whose value does not come from the item.
func runtimePattern(placeholder string) (pattern string, ok bool) {
	if layout, ok := strings.CutPrefix(placeholder, timePrefix); ok {
		return timePattern(layout), true
	}
	return idPattern, placeholder == idPlaceholder
}

// isFileName reports whether a placeholder stands for the name of the location's files.
func (r *reader) isFileName(placeholder string) bool {
	return placeholder == fileNamePlaceholder || r.Rules.Files && placeholder == r.Adapter+".name"
}

// acceptsSizesOf reports whether the location's max_size admits every item of another.
func (r *reader) acceptsSizesOf(other *reader) bool {
	limit, largest := r.options.MaxSize, other.options.MaxSize
	return limit == 0 || 0 < largest && largest <= limit
}

// shortestLoop searches breadth-first for a way from a location back to itself.
func (f *Flows) shortestLoop(start *reader, certain bool) (Loop, bool) {
	reachedBy := map[*reader]hop{}
	for queue := []*reader{start}; len(queue) > 0 && reachedBy[start].from == nil; queue = queue[1:] {
		for _, h := range f.hops[queue[0].Name] {
			if _, seen := reachedBy[h.to]; !seen && (h.certain || !certain) {
				reachedBy[h.to] = h
				queue = append(queue, h.to)
			}
		}
	}
	last, found := reachedBy[start]
	if !found {
		return Loop{}, false
	}
	hops := []hop{last}
	for hops[0].from != start {
		hops = slices.Insert(hops, 0, reachedBy[hops[0].from])
	}
	loop := loopOf(hops)
	loop.Certain = certain
	return loop, true
}

// LoopOf returns a loop that starts at a location, if the location is in one.
func (f *Flows) LoopOf(location string) (Loop, bool) {
	loop, ok := f.loops[location]
	return loop, ok
}

// IsInLoop is like LoopOf, but includes the locations that pick up the batches of a loop.
func (f *Flows) IsInLoop(location string) bool {
	_, startsLoop := f.loops[location]
	_, sendsBatches := f.batches[location]
	return startsLoop || sendsBatches
}

// hopThrough returns a hop that a location's messages take through a port, if any location reads
// that port's output.
func (f *Flows) hopThrough(location, port string) (hop, bool) {
	if h, ok := f.batches[location]; ok {
		return h, port == h.port.Name+batchconfig.SenderSuffix
	}
	for _, h := range f.hops[location] {
		if h.port.Name == port {
			return h, true
		}
	}
	return hop{}, false
}

// Loops returns enough loops to include each of the given locations that is in one.
func (f *Flows) Loops(locations []string) (all []Loop) {
	for _, name := range locations {
		loop, ok := f.loops[name]
		includes := func(other Loop) bool { return other.Certain == loop.Certain && slices.Contains(other.Locations, name) }
		if ok && !slices.ContainsFunc(all, includes) {
			all = append(all, loop)
		}
	}
	return all
}
