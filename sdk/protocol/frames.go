package protocol

import (
	"context"
	"runtime"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// A frame is closed when it reaches frameBytes or frameMessages, which limits how much data
	// can be ahead of a lease renewal.
	frameBytes    = 28 << 10
	frameMessages = 128
	// MaxFrameBytes is the maximum size of a gRPC message in either direction. It allows for a
	// nearly full frame followed by a message of the maximum size.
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

// SizeHint estimates the encoded size of a message, to within a few dozen bytes per property and
// part. For high-volume messages it is much cheaper than proto.Size.
func SizeHint(m proto.Message) int {
	const fields = 48 // tags, length prefixes and small fields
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
			item := k.Offer.GetItem()
			content := k.Offer.GetContent()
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

// maxYields is the number of times Collect yields to other goroutines before it closes a frame
// that still has room.
const maxYields = 2

// Collect returns first, followed by as many queued messages as fit into one frame. Messages
// arrive in bursts, from goroutines unblocked by a single reply or ledger entry, and a frame
// costs several times as much as a message within it. So unless first is urgent, Collect yields
// to let runnable goroutines add their messages.
func Collect[M proto.Message](first M, urgent bool, queues ...<-chan M) []M {
	var frame Frame[M]
	room := frame.Add(first)
	for turn := 0; ; turn++ {
		for _, queue := range queues {
			for room && len(queue) > 0 {
				room = frame.Add(<-queue)
			}
		}
		mayYield := !urgent && turn < maxYields
		if !room || !mayYield {
			return frame.Messages
		}
		runtime.Gosched()
	}
}

// framed is a stream that uses protocol 2.
type framed[M any] interface{ sendFrame(messages []*M) error }

// SendAll sends messages in order: as one frame with protocol 2, or one by one with protocol 1.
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

// FramedClient is an adapter client for protocol 2. Its Run method uses RunFramed.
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

// FramedServer adds protocol 2 to an adapter server by implementing RunFramed on top of Run.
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
