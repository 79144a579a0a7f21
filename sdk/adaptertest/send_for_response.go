package adaptertest

import (
	"fmt"

	"github.com/fairlead-io/fairlead/sdk"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// SendForResponse is like [Handler.Send] for a message whose response is wanted. The response is
// nil if the port gave none.
func (h *Handler) SendForResponse(port string, m Message) (*sdk.Response, error) {
	h.t.Helper()
	n := h.number()
	sent := h.ask("send", "", fmt.Sprint(n), &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Send{Send: &adapterpb.Send{
		Call: n, Port: port, Message: h.message(m), WantsResponse: true}}}).GetSent()
	r, err := sent.GetResponse(), wireErr(sent.GetError())
	if r == nil {
		return nil, err
	}
	return &sdk.Response{ContentType: r.GetContentType(), Body: r.GetBody(), Context: r.GetContext(), Lost: r.GetLost()}, err
}
