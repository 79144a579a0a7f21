package protocol

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func frequentMessages() (from []*adapterpb.FromAdapter, to []*adapterpb.ToAdapter) {
	part := func(n int) *adapterpb.Part {
		return &adapterpb.Part{
			Name: "body", ContentType: "text/plain", Size: int64(n), Sha256: bytes.Repeat([]byte{7}, 32),
			Content: &adapterpb.Part_Inline{Inline: bytes.Repeat([]byte{'x'}, n)},
		}
	}
	context := map[string]string{"queue.message_id": "A:17", "empty": "", "ünï": "cødé"}
	for _, n := range []int{0, 1, 100, 1 << 10, 20 << 10} {
		from = append(from, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Offer{Offer: &adapterpb.Offer{
			Location: "in", Item: &adapterpb.Item{Key: "A:17", Context: context, Size: int64(n) - 1, Kept: n == 1, Unopened: n == 0},
			Content: &adapterpb.Content{Location: "in", Key: "A:17", Context: context, Parts: []*adapterpb.Part{part(n), part(1)}, Gone: n == 1},
		}}})
		content := from[len(from)-1].GetOffer().GetContent()
		from = append(from, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Content{Content: content}})
		to = append(to, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Send{Send: &adapterpb.Send{
			Call: 1 << 40, Port: "out", Message: &adapterpb.Message{Id: "0190", Context: context, Parts: []*adapterpb.Part{part(n)}, Redelivered: n == 1, Attempted: true},
		}}})
	}
	from = append(from,
		&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Content{Content: &adapterpb.Content{}}},
		&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: &adapterpb.Listing{Location: "in", Final: true}}},
		&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Listing{Listing: &adapterpb.Listing{
			Items: []*adapterpb.Item{{Key: "a", Context: context, Size: -1}, {}, {Key: "b", Kept: true}},
		}}},
		&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Settled{Settled: &adapterpb.Settled{Location: "in", Key: strings.Repeat("k", 200)}}},
		&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Sent{Sent: &adapterpb.Sent{Call: 300}}})
	to = append(to, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Settle{Settle: &adapterpb.Settle{
		Location: "in", Key: "A:17", Verdict: adapterpb.Verdict_VERDICT_SUSPENDED, Reason: "no",
	}}}, &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Take{Take: &adapterpb.Take{
		Location: "in", Key: "A:17", SpoolDir: "/spool/1", InlineMax: 1 << 18, MaxBytes: -1,
	}}})
	return from, to
}

// memoryStream is a gRPC stream that reads back what it sent, using gRPC's default codec.
type memoryStream struct {
	grpc.ClientStream
	frames [][]byte
}

func (s *memoryStream) SendMsg(m any) error {
	data, err := encoding.GetCodecV2("proto").Marshal(m)
	if err == nil {
		s.frames = append(s.frames, data.Materialize())
	}
	return err
}

func (s *memoryStream) RecvMsg(m any) error {
	if len(s.frames) == 0 {
		return io.EOF
	}
	data := s.frames[0]
	s.frames = s.frames[1:]
	return encoding.GetCodecV2("proto").Unmarshal(mem.BufferSlice{mem.SliceBuffer(data)}, m)
}

func (s *memoryStream) client() *clientStream {
	return &clientStream{BidiStreamingClient: &grpc.GenericClientStream[adapterpb.ToAdapterFrame, adapterpb.FromAdapterFrame]{ClientStream: s}}
}

func emptyLike(frame vtFrame) vtFrame { return frame.ProtoReflect().New().Interface().(vtFrame) }

// roundTrip checks that the frame codec and the standard codec read each other's output.
func roundTrip(t *testing.T, frame vtFrame, s schema) {
	t.Helper()
	stream := &memoryStream{}
	if err := new(frameWriter).send(stream, frame, s); err != nil {
		t.Fatal(err)
	}
	got := emptyLike(frame)
	if err := stream.RecvMsg(got); err != nil || !proto.Equal(got, frame) {
		t.Fatalf("the standard codec read %v (%v), want %v", got, err, frame)
	}
	if err := stream.SendMsg(frame); err != nil {
		t.Fatal(err)
	}
	data := stream.frames[0]
	got = emptyLike(frame)
	err := receiveFrame(stream, got, s)
	clear(data) // gRPC reuses its buffers
	if err != nil || !proto.Equal(got, frame) {
		t.Fatalf("the frame codec read %v (%v), want %v", got, err, frame)
	}
}

func fromFrame(m ...*adapterpb.FromAdapter) vtFrame { return &adapterpb.FromAdapterFrame{Messages: m} }
func toFrame(m ...*adapterpb.ToAdapter) vtFrame     { return &adapterpb.ToAdapterFrame{Messages: m} }

func marshal(t testing.TB, m proto.Message) []byte {
	t.Helper()
	data, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestFrequentMessagesRoundTrip(t *testing.T) {
	from, to := frequentMessages()
	roundTrip(t, fromFrame(from...), fromAdapterSchema())
	roundTrip(t, toFrame(to...), toAdapterSchema())
}

func TestRareMessagesAndUnknownFieldsRoundTrip(t *testing.T) {
	unknown := &adapterpb.Part{Content: &adapterpb.Part_Inline{}}
	unknown.ProtoReflect().SetUnknown(protowire.AppendVarint(protowire.AppendTag(nil, 99, protowire.VarintType), 1))
	for _, m := range []*adapterpb.FromAdapter{
		{},
		{Kind: &adapterpb.FromAdapter_Pong{Pong: &adapterpb.Pong{Number: 1}}},
		{Kind: &adapterpb.FromAdapter_Sent{Sent: &adapterpb.Sent{Call: 1, Error: &adapterpb.Error{Text: "no"}}}},
		{Kind: &adapterpb.FromAdapter_Settled{Settled: &adapterpb.Settled{Key: "k", Error: &adapterpb.Error{}}}},
		{Kind: &adapterpb.FromAdapter_Offer{Offer: &adapterpb.Offer{Item: &adapterpb.Item{Key: "k"}}}},
		{Kind: &adapterpb.FromAdapter_Offer{Offer: &adapterpb.Offer{Item: &adapterpb.Item{}, Content: &adapterpb.Content{Parts: []*adapterpb.Part{unknown}}}}},
		{Kind: &adapterpb.FromAdapter_Offer{Offer: &adapterpb.Offer{Item: &adapterpb.Item{}, Content: &adapterpb.Content{Parts: []*adapterpb.Part{
			{Content: &adapterpb.Part_Spooled{Spooled: "/x"}},
		}}}}},
		{Kind: &adapterpb.FromAdapter_Drained{}},
	} {
		roundTrip(t, fromFrame(m), fromAdapterSchema())
	}
}

// eachField calls visit once for every scalar field, map key and map value below m, with only
// that one set. Strings are set to text.
func eachField(m protoreflect.Message, text string, visit func(name protoreflect.FullName, isString bool)) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		value := protoreflect.ValueOfString(text)
		switch {
		case f.IsMap():
			empty := protoreflect.ValueOfString("")
			m.Mutable(f).Map().Set(value.MapKey(), empty)
			visit(f.MapKey().FullName(), true)
			m.Clear(f)
			m.Mutable(f).Map().Set(empty.MapKey(), value)
			visit(f.MapValue().FullName(), true)
		case f.Message() != nil && f.IsList():
			eachField(m.Mutable(f).List().AppendMutable().Message(), text, visit)
		case f.Message() != nil:
			eachField(m.Mutable(f).Message(), text, visit)
		case f.IsList():
			m.Mutable(f).List().Append(value)
			visit(f.FullName(), true)
		default:
			m.Set(f, map[protoreflect.Kind]protoreflect.Value{
				protoreflect.StringKind:  value,
				protoreflect.BytesKind:   protoreflect.ValueOfBytes([]byte{0xff}),
				protoreflect.BoolKind:    protoreflect.ValueOfBool(true),
				protoreflect.EnumKind:    protoreflect.ValueOfEnum(1),
				protoreflect.Int32Kind:   protoreflect.ValueOfInt32(-1),
				protoreflect.Int64Kind:   protoreflect.ValueOfInt64(-1),
				protoreflect.Uint32Kind:  protoreflect.ValueOfUint32(1 << 31),
				protoreflect.Uint64Kind:  protoreflect.ValueOfUint64(1 << 63),
				protoreflect.Fixed64Kind: protoreflect.ValueOfUint64(1 << 63),
				protoreflect.DoubleKind:  protoreflect.ValueOfFloat64(1.5),
			}[f.Kind()])
			visit(f.FullName(), f.Kind() == protoreflect.StringKind)
		}
		m.Clear(f)
	}
}

func emptyFrames() map[vtFrame]schema {
	return map[vtFrame]schema{
		fromFrame(): fromAdapterSchema(), toFrame(): toAdapterSchema(),
		&adapterpb.ProcessRequest{}: processRequestSchema(), &adapterpb.ProcessResponse{}: processResponseSchema(),
	}
}

// This also fails when the vtprotobuf code is older than the message types.
func TestEveryFieldUsesTheGeneratedCodec(t *testing.T) {
	for frame, s := range emptyFrames() {
		eachField(frame.ProtoReflect(), "cødé", func(name protoreflect.FullName, _ bool) {
			if !s.matches(marshal(t, frame)) {
				t.Errorf("%s falls back to the standard codec", name)
			}
			roundTrip(t, frame, s)
		})
	}
}

func TestInvalidUTF8IsRejectedInEveryString(t *testing.T) {
	for frame, s := range emptyFrames() {
		eachField(frame.ProtoReflect(), "a\xff", func(name protoreflect.FullName, isString bool) {
			if !isString {
				return
			}
			if err := new(frameWriter).send(&memoryStream{}, frame, s); err == nil {
				t.Errorf("invalid UTF-8 in %s was sent", name)
			}
			data := make([]byte, frame.SizeVT())
			if _, err := frame.MarshalToSizedBufferVT(data); err != nil {
				t.Fatal(err)
			}
			err := receiveFrame(&memoryStream{frames: [][]byte{data}}, emptyLike(frame), s)
			if err == nil || !strings.Contains(err.Error(), "UTF-8") {
				t.Errorf("receiving invalid UTF-8 in %s returned %v, want a UTF-8 error", name, err)
			}
		})
	}
}

func TestRecvSkipsEmptyFramesAndRejectsInvalidOnes(t *testing.T) {
	settled := func(key string) vtFrame {
		return fromFrame(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Settled{Settled: &adapterpb.Settled{Key: key}}})
	}
	valid := marshal(t, settled("key"))
	invalid := bytes.Replace(valid, []byte("key"), []byte("k\xffy"), 1)
	client := (&memoryStream{frames: [][]byte{nil, valid, invalid}}).client()
	if m, err := client.Recv(); err != nil || m.GetSettled().GetKey() != "key" {
		t.Fatalf("received %v, %v; want the valid message", m, err)
	}
	for range 2 {
		if m, err := client.Recv(); m != nil || err == nil {
			t.Errorf("received %v, %v; want only an error", m, err)
		}
	}
}

// FuzzDecode checks that the frame codec accepts the same input as the standard codec and
// decodes it to the same messages.
func FuzzDecode(f *testing.F) {
	from, to := frequentMessages()
	for _, m := range from {
		f.Add(marshal(f, fromFrame(m)))
	}
	for _, m := range to {
		f.Add(marshal(f, toFrame(m)))
	}
	// Context entries that vtprotobuf alone misreads: a key with the wrong wire type, and a
	// key that extends past its entry.
	f.Add([]byte("\x0a\x08\x22\x06\x1a\x04\x08\x02\x18\x00"))
	f.Add([]byte("\x0a\x08\x22\x06\x1a\x02\x0a\x02\x28\x01"))
	f.Fuzz(func(t *testing.T, data []byte) {
		for got, s := range emptyFrames() {
			want := emptyLike(got)
			err, wantErr := unmarshalFrame(data, got, s), proto.Unmarshal(data, want)
			if (err == nil) != (wantErr == nil) || err == nil && !proto.Equal(got, want) {
				t.Errorf("the frame codec read %v (%v), the standard codec %v (%v)", got, err, want, wantErr)
			}
		}
	})
}
