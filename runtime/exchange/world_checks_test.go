package exchange

import (
	"slices"
	"strings"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// fate returns the item's state in the ledger.
func (w *world) fate(key string) pb.Fate_State {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.machine.State().GetLocations()["in"].GetFates()[key].GetState()
}

func (w *world) reason(key string) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return unscramble(w.machine.State().GetLocations()["in"].GetFates()[key].GetReason())
}

func (w *world) arrivals(port string) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.arrived[port])
}

// arrivedOnce checks that both items have arrived once at each port and have left the source.
func (w *world) arrivedOnce(when string, ports ...string) {
	w.t.Helper()
	for _, port := range ports {
		got := w.arrivals(port)
		if slices.Sort(got); len(got) != 2 || got[0] == got[1] {
			w.t.Errorf("%s: port %s got %v, want two different messages", when, port, got)
		}
	}
	if w.left() != 0 {
		w.t.Errorf("%s: %d items left", when, w.left())
	}
}

func (w *world) left() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.items)
}

// kinds returns the kinds of the recorded events, in order.
func (w *world) kinds() (kinds []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, h := range w.happened {
		kinds = append(kinds, h.Kind)
	}
	return kinds
}

// contents returns the contents that arrived at a port, in order.
func (w *world) contents(port string) (contents []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, id := range w.arrived[port] {
		contents = append(contents, strings.TrimPrefix(w.content[id], "content of "))
	}
	return contents
}
