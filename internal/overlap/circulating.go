package overlap

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/itemcontext"
)

// Router returns the ports that a location's routes choose for a message.
type Router func(location string, properties map[string]string) ([]string, error)

// Check returns an error if a message that a location is about to send to the ports is circulating.
// That is the case if both of these hold:
//
//   - Its copy would return to the location, and go to the same port again.
//   - It has the directory and the form of name that such a copy has. An original that differs from
//     its copies is thus delivered once.
//
// Check assumes that steps pass messages on. It does not guess the result of a route's condition
// after steps, or whether a port will fail.
func (f *Flows) Check(location string, properties map[string]string, ports []string, route Router) error {
	for _, first := range f.hops[location] {
		if !slices.Contains(ports, first.port.Name) {
			continue
		}
		m := message{properties: properties, name: "*", processed: first.from.Steps}
		if name := itemcontext.FileName(properties, ""); name != "" {
			m.name = escape(itemcontext.PathElement(name))
		}
		t := trace{flows: f, route: route, first: first, original: properties, visited: map[*reader]bool{}}
		if hops := t.follow(first, m); hops != nil {
			return fmt.Errorf("the flow reads its own output (%s), so this message would be delivered repeatedly; %s", loopOf(hops).path(), LoopRemedy)
		}
	}
	return nil
}

// message is what is known about a message, or about one of its future copies.
type message struct {
	// properties is nil if they are unknown.
	properties map[string]string
	// name is a pattern for its file name.
	name string
	// processed means that steps have run on it or on an earlier copy.
	processed bool
}

// trace follows the copies of a message that takes the hop first.
type trace struct {
	flows    *Flows
	route    Router
	first    hop
	original map[string]string
	visited  map[*reader]bool
}

// follow returns the hops, starting with h, that bring a message back to the first one, or nil.
func (t *trace) follow(h hop, m message) []hop {
	next, arrives := h.carry(m)
	if !arrives {
		return nil
	}
	if h.to == t.first.from {
		if t.takes(t.first, next) && h.mayHaveWritten(t.original, next.processed) {
			return []hop{h}
		}
		return nil
	}
	if t.visited[h.to] {
		return nil
	}
	t.visited[h.to] = true
	for _, further := range t.flows.hops[h.to.Name] {
		if !t.takes(further, next) {
			continue
		}
		if rest := t.follow(further, next); rest != nil {
			return slices.Insert(rest, 0, h)
		}
	}
	return nil
}

// takes reports whether a copy is known to be routed to a hop's port.
func (t *trace) takes(h hop, m message) bool {
	if h.trigger != Conditional || m.processed || m.properties == nil {
		return h.trigger == Unconditional
	}
	ports, err := t.route(h.from.Name, m.properties)
	return err == nil && slices.Contains(ports, h.port.Name)
}

// carry returns the message that the hop's end reads, if it is known to read one.
func (h hop) carry(m message) (next message, arrives bool) {
	known := true
	out := outputOf(h.port, func(placeholder string) string {
		if pattern, ok := runtimePattern(placeholder); ok {
			return pattern
		}
		switch value, has := m.properties[placeholder]; {
		case h.port.Steps:
			return "*"
		case h.from.isFileName(placeholder):
			return m.name
		default:
			known = known && has
			return escape(value)
		}
	})
	picked := h.to.picks(h.port, out) == always || h.picksExample(out)
	if !known || !picked || !h.to.acceptsSizesOf(h.from) {
		return message{}, false
	}
	next = message{name: out.name, processed: m.processed || h.port.Steps || h.to.Steps}
	if h.to.Steps || !h.to.Rules.Files {
		next.name = "*"
	}
	if isOpenEnded(next.name) {
		return next, true
	}
	below, _ := h.to.subdirectories(out.directory)
	next.properties = map[string]string{
		"fairlead.location":    h.to.Name,
		h.to.Adapter + ".name": example(out.name),
		h.to.Adapter + ".path": example(path.Join(append(below, out.name)...)),
	}
	if size, ok := m.properties[h.from.Adapter+".size"]; ok {
		next.properties[h.to.Adapter+".size"] = size
	}
	return next, true
}

// isOpenEnded reports whether a pattern has a part of which nothing is known.
func isOpenEnded(pattern string) bool { return slices.Contains(patternParts(pattern), "*") }

// picksExample decides for a name that is known except for the digits of an ID or a time, which
// filters such as a regular expression cannot be compared with as a pattern.
func (h hop) picksExample(out output) bool {
	if isOpenEnded(out.name) {
		return false
	}
	return h.to.picks(h.port, output{out.directory, escape(example(out.name))}) == always
}

// mayHaveWritten reports whether an item at the hop's end looks like the output of its port. Without
// a path to go by, that is assumed unless steps could end the loop.
func (h hop) mayHaveWritten(properties map[string]string, processed bool) bool {
	if !h.to.Rules.Files {
		return !processed
	}
	out := outputOf(h.port, func(placeholder string) string {
		if pattern, ok := runtimePattern(placeholder); ok {
			return pattern
		}
		return "*"
	})
	below, _ := h.to.subdirectories(out.directory)
	return matchesOne(strings.Join(append(below, out.name), "/"), properties[h.to.Adapter+".path"])
}
