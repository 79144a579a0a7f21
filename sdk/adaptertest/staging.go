package adaptertest

import (
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/sdk"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Stages reports whether the port can stage messages: see [sdk.StagingSink].
func (h *Handler) Stages(port string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Contains(h.ready.GetStagers(), port)
}

// Stage stages a message at a port and returns the receipt.
func (h *Handler) Stage(port string, m Message) (receipt string, err error) {
	h.t.Helper()
	n := h.number()
	sent := h.ask("send", "", fmt.Sprint(n), &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Send{Send: &adapterpb.Send{
		Call: n, Port: port, Message: h.message(m), Stage: true}}}).GetSent()
	return sent.GetReceipt(), wireErr(sent.GetError())
}

// Publish publishes a staged message. Like the runtime, it sends the message without its content.
func (h *Handler) Publish(port string, m Message, receipt string, repeated bool) (sdk.Publication, error) {
	h.t.Helper()
	n := h.number()
	message := h.message(m)
	for _, p := range message.GetParts() {
		p.Content = nil
	}
	r := h.resolve(n, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Publish{Publish: &adapterpb.Publish{
		Call: n, Port: port, Message: message, Receipt: receipt, Repeated: repeated}}})
	return sdk.Publication{Arrival: sdk.Arrival(r.GetArrival()), Inferred: r.GetInferred()}, wireErr(r.GetError())
}

// Abort removes a staged message.
func (h *Handler) Abort(port, receipt string) (sdk.Arrival, error) {
	h.t.Helper()
	n := h.number()
	r := h.resolve(n, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Abort{Abort: &adapterpb.Abort{Call: n, Port: port, Receipt: receipt}}})
	return sdk.Arrival(r.GetArrival()), wireErr(r.GetError())
}

// Release removes the evidence that a message was published.
func (h *Handler) Release(port, receipt string) error {
	h.t.Helper()
	n := h.number()
	r := h.resolve(n, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Release{Release: &adapterpb.Release{Call: n, Port: port, Receipt: receipt}}})
	return wireErr(r.GetError())
}

func (h *Handler) resolve(call uint64, m *adapterpb.ToAdapter) *adapterpb.Resolved {
	h.t.Helper()
	return h.ask("resolve", "", fmt.Sprint(call), m).GetResolved()
}
