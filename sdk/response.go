package sdk

import (
	"fmt"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// MaxResponseBytes is the maximum size of a [Response], including its properties.
const MaxResponseBytes = 3 << 20

// Response is a destination's answer to a message, such as an HTTP response or a query's result.
type Response struct {
	ContentType string
	Body        []byte
	// Context holds the response's properties, such as "http.status".
	Context map[string]string
	// Lost, if not empty, is the reason why there is no response although the message has arrived.
	// The other fields are then empty.
	Lost string
}

// Responds declares that the adapter's sinks can answer with a [Response]. Only such ports can be
// used with reply_from and response_to. They must not be a [StagingSink].
func Responds() Option { return func(o *options) { o.responds = true } }

// WantsResponse reports whether the runtime needs the destination's response to this message.
func (m *Message) WantsResponse() bool { return m.wantsResponse }

// Respond passes the destination's response to the runtime, if it is wanted. Call it before Send
// returns. If Send then returns a [Permanent] error, the response explains the refusal to a sender
// that is waiting. If the message has arrived without a usable response, set Lost; the runtime
// raises an alert.
func (m *Message) Respond(r Response) { m.response = &r }

// wireResponse returns the response for the runtime, or nil.
func (m *Message) wireResponse() *adapterpb.Response {
	if m == nil || !m.wantsResponse || m.response == nil {
		return nil
	}
	r := m.response
	wire := &adapterpb.Response{ContentType: escapeInvalid(r.ContentType), Body: r.Body, Context: wireContext(r.Context), Lost: escapeInvalid(r.Lost)}
	if size := wire.SizeVT(); size > MaxResponseBytes {
		return &adapterpb.Response{Lost: fmt.Sprintf("the response has %d bytes; the limit is %d", size, MaxResponseBytes)}
	}
	return wire
}

func sdkResponse(r *adapterpb.Response) *Response {
	if r == nil {
		return nil
	}
	return &Response{ContentType: r.GetContentType(), Body: r.GetBody(), Context: r.GetContext(), Lost: r.GetLost()}
}
