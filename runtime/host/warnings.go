package host

import (
	"sync"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Warning is a warning about a working endpoint.
type Warning struct {
	Endpoint    string
	Receive     bool
	Text, Codes string
}

// warnings holds the warnings of a handler's endpoints. Safe for concurrent use.
type warnings struct {
	mu    sync.Mutex
	texts map[Warning]*adapterpb.Error // the keys have no Text or Codes
}

// note sets or clears a warning. Only the state IDLE carries one, so other states leave it in place.
func (w *warnings) note(s *adapterpb.EndpointState) {
	if s.GetState() != adapterpb.EndpointState_IDLE {
		return
	}
	if s.GetError().GetKind() != adapterpb.Error_PERMANENT {
		w.forget(s.GetEndpoint(), s.GetReceive())
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.texts == nil {
		w.texts = map[Warning]*adapterpb.Error{}
	}
	w.texts[Warning{Endpoint: s.GetEndpoint(), Receive: s.GetReceive()}] = s.GetError()
}

func (w *warnings) forget(endpoint string, receive bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.texts, Warning{Endpoint: endpoint, Receive: receive})
}

// Warnings returns the warnings of the open endpoints, in any order.
func (h *Host) Warnings() (all []Warning) {
	for _, r := range h.runners {
		open := r.current()
		if open == nil {
			continue
		}
		for location, text := range open.link.Unsettled() {
			all = append(all, Warning{Endpoint: location, Receive: true, Codes: "unsettled", Text: text})
		}
	}
	h.warnings.mu.Lock()
	defer h.warnings.mu.Unlock()
	for w, e := range h.warnings.texts {
		w.Text = e.GetText()
		w.Codes = e.GetCode()
		all = append(all, w)
	}
	return all
}
