package protocol

import (
	"context"
	"runtime"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// frameBytes and frameMessages are what a frame is closed at, so that a lease never
	// waits behind more than that.
	frameBytes    = 28 << 10
	frameMessages = 128
	// MaxFrameBytes bounds one gRPC message in both directions: the last one of a frame may
	// be as large as a message can be.
	MaxFrameBytes = MaxMessageBytes + 2*frameBytes
)

// Frame collects the messages that are sent together. The zero Frame is empty.
type Frame[M proto.Message] struct {
	Messages []M
	bytes    int
}

// Add puts a message into the frame, and reports whether there is room for another.
func (f *Frame[M]) Add(m M) (room bool) {
	f.Messages = append(f.Messages, m)
	f.bytes += SizeHint(m)
	return f.bytes < frameBytes && len(f.Messages) < frameMessages
}

// SizeHint returns about how many bytes a message has. It differs from the size by some dozens of
// bytes for each property and part, and costs a fraction of proto.Size for the messages that come in
// great numbers.
func SizeHint(m proto.Message) int {
	const fields = 48 // the names' and lengths' own bytes, and small fields
	switch m := m.(type) {
	case *adapterpb.ToAdapter:
		switch k := m.GetKind().(type) {
		case *adapterpb.ToAdapter_Send:
			message := k.Send.GetMessage()
			return fields + len(k.Send.GetPort()) + contextHint(message.GetContext()) + partsHint(message.GetParts())
		case *adapterpb.ToAdapter_Publish:
			message := k.Publish.GetMessage()
			return fields + len(k.Publish.GetPort()) + len(k.Publish.GetReceipt()) + contextHint(message.GetContext()) + partsHint(message.GetParts())
		case *adapterpb.ToAdapter_Release:
			return fields + len(k.Release.GetPort()) + len(k.Release.GetReceipt())
		case *adapterpb.ToAdapter_Take:
			return fields + len(k.Take.GetLocation()) + len(k.Take.GetKey()) + len(k.Take.GetSpoolDir())
		case *adapterpb.ToAdapter_Settle:
			return fields + len(k.Settle.GetLocation()) + len(k.Settle.GetKey()) + len(k.Settle.GetReason())
		}
	case *adapterpb.FromAdapter:
		switch k := m.GetKind().(type) {
		case *adapterpb.FromAdapter_Offer:
			item, content := k.Offer.GetItem(), k.Offer.GetContent()
			return fields + 2*len(item.GetKey()) + contextHint(item.GetContext()) + contextHint(content.GetContext()) + partsHint(content.GetParts())
		case *adapterpb.FromAdapter_Content:
			return fields + len(k.Content.GetLocation()) + len(k.Content.GetKey()) + contextHint(k.Content.GetContext()) + partsHint(k.Content.GetParts())
		case *adapterpb.FromAdapter_Settled:
			return fields + len(k.Settled.GetLocation()) + len(k.Settled.GetKey()) + len(k.Settled.GetError().GetText())
		case *adapterpb.FromAdapter_Sent:
			return fields + len(k.Sent.GetError().GetText()) + len(k.Sent.GetReceipt()) + len(k.Sent.GetReplaced())
		case *adapterpb.FromAdapter_Resolved:
			return fields + len(k.Resolved.GetError().GetText()) + len(k.Resolved.GetReplaced())
		}
	}
	return proto.Size(m)
}

func contextHint(context map[string]string) (n int) {
	for name, value := range context {
		n += 8 + len(name) + len(value)
	}
	return n
}

func partsHint(parts []*adapterpb.Part) (n int) {
	for _, p := range parts {
		n += 64 + len(p.GetName()) + len(p.GetContentType()) + len(p.GetInline()) + len(p.GetSpooled())
	}
	return n
}

// turns is how often other goroutines get their turn before a frame that has room is closed.
const turns = 2

// Collect returns first and the messages that wait in the queues, as many as fit into one
// frame. Messages come in bursts, from goroutines that one answer or one ledger entry has
// released, and a frame costs several times what a message in it costs. So those that can run
// get their turn first, unless the message is urgent.
func Collect[M proto.Message](first M, urgent bool, queues ...<-chan M) []M {
	var frame Frame[M]
	room := frame.Add(first)
	for turn := 0; ; turn++ {
		for _, queue := range queues {
			for room && len(queue) > 0 {
				room = frame.Add(<-queue)
			}
		}
		if !room || urgent || turn == turns {
			return frame.Messages
		}
		runtime.Gosched()
	}
}

// framed is a stream of protocol 2.
type framed[M any] interface{ sendFrame(messages []*M) error }

// SendAll sends messages in their order: in one frame with protocol 2, one by one with
// protocol 1.
func SendAll[M any](stream interface{ Send(*M) error }, messages []*M) error {
	if s, ok := stream.(framed[M]); ok {
		return s.sendFrame(messages)
	}
	for _, m := range messages {
		if err := stream.Send(m); err != nil {
			return err
		}
	}
	return nil
}

// FramedClient is an adapter's client for protocol 2: Run speaks in frames.
type FramedClient struct{ adapterpb.AdapterClient }

// Run implements [adapterpb.AdapterClient].
func (c FramedClient) Run(ctx context.Context, opts ...grpc.CallOption) (adapterpb.Adapter_RunClient, error) {
	stream, err := c.RunFramed(ctx, opts...)
	if err != nil {
		return nil, err
	}
	return &clientStream{BidiStreamingClient: stream}, nil
}

type clientStream struct {
	grpc.BidiStreamingClient[adapterpb.ToAdapterFrame, adapterpb.FromAdapterFrame]
	out frameWriter
	in  inbox[adapterpb.FromAdapter]
}

func (s *clientStream) sendFrame(messages []*adapterpb.ToAdapter) error {
	return s.out.send(s, &adapterpb.ToAdapterFrame{Messages: messages}, toAdapterSchema())
}

func (s *clientStream) Send(m *adapterpb.ToAdapter) error {
	return s.sendFrame([]*adapterpb.ToAdapter{m})
}

func (s *clientStream) Recv() (*adapterpb.FromAdapter, error) {
	return s.in.next(func() ([]*adapterpb.FromAdapter, error) {
		frame := &adapterpb.FromAdapterFrame{}
		err := receiveFrame(s, frame, fromAdapterSchema())
		return frame.GetMessages(), err
	})
}

// FramedServer is an adapter's server that speaks both protocols: what is sent to
// RunFramed is served by Run.
type FramedServer struct{ adapterpb.AdapterServer }

// RunFramed implements [adapterpb.AdapterServer].
func (s FramedServer) RunFramed(stream grpc.BidiStreamingServer[adapterpb.ToAdapterFrame, adapterpb.FromAdapterFrame]) error {
	return s.Run(&serverStream{BidiStreamingServer: stream})
}

type serverStream struct {
	grpc.BidiStreamingServer[adapterpb.ToAdapterFrame, adapterpb.FromAdapterFrame]
	out frameWriter
	in  inbox[adapterpb.ToAdapter]
}

func (s *serverStream) sendFrame(messages []*adapterpb.FromAdapter) error {
	return s.out.send(s, &adapterpb.FromAdapterFrame{Messages: messages}, fromAdapterSchema())
}

func (s *serverStream) Send(m *adapterpb.FromAdapter) error {
	return s.sendFrame([]*adapterpb.FromAdapter{m})
}

func (s *serverStream) Recv() (*adapterpb.ToAdapter, error) {
	return s.in.next(func() ([]*adapterpb.ToAdapter, error) {
		frame := &adapterpb.ToAdapterFrame{}
		err := receiveFrame(s, frame, toAdapterSchema())
		return frame.GetMessages(), err
	})
}

// inbox holds the unread messages of the last frame received.
type inbox[M any] struct{ unread []*M }

// next returns the next message and receives a frame when none is left. A frame may be empty.
func (in *inbox[M]) next(receive func() ([]*M, error)) (*M, error) {
	for len(in.unread) == 0 {
		messages, err := receive()
		if err != nil {
			return nil, err
		}
		in.unread = messages
	}
	m := in.unread[0]
	in.unread[0] = nil // an idle stream must not retain message content
	in.unread = in.unread[1:]
	return m, nil
}
