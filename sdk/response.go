package sdk

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// MaxResponseBytes is the maximum size of a [Response] in memory, including its properties. A
// larger body goes through the spool.
const MaxResponseBytes = 3 << 20

// Response is a destination's answer to a message, such as an HTTP response or a query's result.
type Response struct {
	ContentType string
	Body        []byte
	// Spooled, if not nil, replaces Body. A sink gets it from [Message.SpoolResponse]. A listener
	// sees it only with [Request].LargeResponse.
	Spooled *SpooledBody
	// Context holds the response's properties, such as "http.status".
	Context map[string]string
	// Summary holds the few properties that describe the outcome. It is stored with a request's key,
	// so it must not contain content or secrets. It is ignored if it exceeds 256 bytes.
	Summary map[string]string
	// Lost, if not empty, is the reason why there is no response although the message has arrived.
	// Only ContentType and Summary may then be set.
	Lost string
	// ReadOnly means that the send has changed nothing at the destination. If [Message.IsLookup] is
	// true, the runtime may then repeat the send until some port has the result.
	ReadOnly bool
}

// SpooledBody is the body of a response in the node's spool.
type SpooledBody struct {
	part *adapterpb.Part
	file *os.File // open in a listener only
}

// Reader returns the body of an [Answer]'s response. It is valid until [Answer.Close].
func (r *Response) Reader() *io.SectionReader {
	if r.Spooled != nil {
		return io.NewSectionReader(r.Spooled.file, 0, r.Spooled.part.GetSize())
	}
	return io.NewSectionReader(bytes.NewReader(r.Body), 0, int64(len(r.Body)))
}

// Responds declares that the adapter's sinks can answer with a [Response]. Only such ports can be
// used with reply_from and response_to. They must not be a [StagingSink].
func Responds() Option { return func(o *options) { o.responds = true } }

// WantsResponse reports whether the runtime needs the destination's response to this message.
func (m *Message) WantsResponse() bool { return m.wantsResponse }

// SenderWaits reports whether the response goes to a sender that is waiting for it.
func (m *Message) SenderWaits() bool { return m.senderWaits }

// IsLookup reports whether the port has response steps. A query that finds nothing should then fail
// with a [Permanent] error, unless the port's properties allow it. A probe can report such a
// query as [Repeatable]; there, IsLookup is false if the port has in_doubt: suspend.
func (m *Message) IsLookup() bool { return m.lookup }

// Respond passes the destination's response to the runtime, if it is wanted. Call it before Send
// returns. If the message has arrived without a usable response, set Lost; the runtime raises an
// alert.
//
// If Send then returns an error, a waiting sender gets the response immediately, and the runtime
// does not retry. After a [Busy] or [Disconnected] error the sender can try again. Any other error
// is final for the request's key, unless it is [Unanswered].
func (m *Message) Respond(r Response) { m.response = &r }

// SpoolResponse copies a large body to the node's spool, for [Response].Spooled.
func (m *Message) SpoolResponse(body io.Reader) (*SpooledBody, error) {
	if m.responseDir == "" {
		return nil, responseTooLarge(MaxResponseBytes)
	}
	if err := os.MkdirAll(m.responseDir, 0o700); err != nil {
		return nil, fmt.Errorf("spool: %w", err)
	}
	f, err := os.CreateTemp(m.responseDir, "response-")
	if err != nil {
		return nil, fmt.Errorf("spool: %w", err)
	}
	sum := sha256.New()
	size, err := io.Copy(io.MultiWriter(f, sum), io.LimitReader(body, m.responseMax+1))
	if err = errors.Join(err, f.Close()); err != nil {
		err = fmt.Errorf("the response was cut off after %d bytes: %w", size, err)
	} else if size > m.responseMax {
		err = responseTooLarge(m.responseMax)
	}
	if err != nil {
		_ = os.Remove(f.Name()) // the runtime removes the directory in any case
		return nil, err
	}
	return &SpooledBody{part: &adapterpb.Part{Size: size, Sha256: sum.Sum(nil), Content: &adapterpb.Part_Spooled{Spooled: f.Name()}}}, nil
}

func responseTooLarge(limit int64) error {
	return fmt.Errorf("the response is larger than the limit of %d bytes", limit)
}

func (m *Message) expectResponse(s *adapterpb.Send) {
	m.wantsResponse = s.GetWantsResponse()
	m.senderWaits = s.GetSenderWaits()
	m.responseDir = s.GetResponseDir()
	m.responseMax = s.GetResponseMax()
}

// isForSender reports whether err is the destination's answer to a waiting sender. Such an error
// must not affect the port's other messages.
func (m *Message) isForSender(err error) bool {
	if err == nil || !m.senderWaits {
		return false
	}
	return m.response != nil && !IsUnanswered(err)
}

// wireResponse returns the response for the runtime, or nil.
func (m *Message) wireResponse() *adapterpb.Response {
	if m == nil {
		return nil // the send failed before the message was decoded
	}
	if !m.wantsResponse || m.response == nil {
		return nil
	}
	r := *m.response
	wire := r.wire()
	var err error
	if wire.SizeVT() > MaxResponseBytes && r.Spooled == nil {
		r.Spooled, err = m.SpoolResponse(bytes.NewReader(r.Body))
		wire = r.wire()
	}
	if err == nil && wire.SizeVT() > MaxResponseBytes {
		return &adapterpb.Response{Lost: fmt.Sprintf("the response's properties exceed the limit of %d bytes", MaxResponseBytes)}
	}
	if err != nil {
		return (&Response{ContentType: r.ContentType, Summary: r.Summary, Lost: err.Error()}).wire()
	}
	return wire
}

func (r *Response) wire() *adapterpb.Response {
	wire := &adapterpb.Response{
		ContentType: escapeInvalid(r.ContentType), Body: r.Body, Context: wireContext(r.Context),
		Summary: wireContext(r.Summary), Lost: escapeInvalid(r.Lost), ReadOnly: r.ReadOnly,
	}
	if r.Spooled != nil {
		wire.Body = nil
		wire.Spooled = r.Spooled.part
	}
	return wire
}

// sdkResponse converts a response for a listener, and opens its body if that is spooled.
func sdkResponse(r *adapterpb.Response) *Response {
	if r == nil {
		return nil
	}
	out := &Response{ContentType: r.GetContentType(), Body: r.GetBody(), Context: r.GetContext(), Summary: r.GetSummary(), Lost: r.GetLost()}
	if part := r.GetSpooled(); part != nil {
		// Unlike os.Open, this lets the runtime delete the open file on Windows too.
		f, err := os.OpenInRoot(filepath.Split(part.GetSpooled()))
		if err != nil {
			return &Response{ContentType: out.ContentType, Summary: out.Summary, Lost: "cannot open the spooled response: " + err.Error()}
		}
		out.Spooled = &SpooledBody{part: part, file: f}
		out.Lost = ""
	}
	return out
}

func (r *Response) close() {
	if r != nil && r.Spooled != nil {
		_ = r.Spooled.file.Close() // it was only read
	}
}
