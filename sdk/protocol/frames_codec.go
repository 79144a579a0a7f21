package protocol

import (
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/runtime/protoiface"
)

// vtFrame is a frame with the methods that vtprotobuf generates.
type vtFrame interface {
	proto.Message
	SizeVT() int
	MarshalToSizedBufferVT(b []byte) (int, error)
	UnmarshalVT(b []byte) error
}

// marshalFrame encodes frame, reusing buf. The standard codec handles, or rejects, a frame
// that does not match s.
func marshalFrame(buf []byte, frame vtFrame, s schema) ([]byte, error) {
	size := frame.SizeVT()
	buf = slices.Grow(buf[:0], size)[:size]
	if _, err := frame.MarshalToSizedBufferVT(buf); err != nil || !s.matches(buf) {
		return proto.MarshalOptions{}.MarshalAppend(buf[:0], frame)
	}
	return buf, nil
}

// unmarshalFrame decodes data into an empty frame, which keeps no reference to data. The
// standard codec handles, or rejects, data that does not match s.
func unmarshalFrame(data []byte, frame vtFrame, s schema) error {
	if !s.matches(data) {
		return proto.Unmarshal(data, frame)
	}
	return frame.UnmarshalVT(data)
}

// frameWriter sends the frames of one stream.
type frameWriter struct{ buf []byte }

func (w *frameWriter) send(stream interface{ SendMsg(any) error }, frame vtFrame, s schema) (err error) {
	// Encode first, because gRPC closes the stream when SendMsg fails to encode.
	if w.buf, err = marshalFrame(w.buf, frame, s); err != nil {
		return err
	}
	return stream.SendMsg(withMethods(frame, protoiface.Methods{
		Size: func(protoiface.SizeInput) protoiface.SizeOutput {
			return protoiface.SizeOutput{Size: len(w.buf)}
		},
		Marshal: func(in protoiface.MarshalInput) (protoiface.MarshalOutput, error) {
			return protoiface.MarshalOutput{Buf: append(in.Buf, w.buf...)}, nil
		},
	}))
}

// receiveFrame reads the next frame of a stream into an empty frame.
func receiveFrame(stream interface{ RecvMsg(any) error }, frame vtFrame, s schema) error {
	return stream.RecvMsg(withMethods(frame, protoiface.Methods{
		Unmarshal: func(in protoiface.UnmarshalInput) (protoiface.UnmarshalOutput, error) {
			return protoiface.UnmarshalOutput{Flags: protoiface.UnmarshalInitialized}, unmarshalFrame(in.Buf, frame, s)
		},
	}))
}

// withMethods makes gRPC's default codec call methods for this one message. A custom gRPC
// codec would apply to every call of the server or the process, including go-plugin's.
func withMethods(m proto.Message, methods protoiface.Methods) proto.Message {
	methods.CheckInitialized = func(protoiface.CheckInitializedInput) (protoiface.CheckInitializedOutput, error) {
		return protoiface.CheckInitializedOutput{}, nil // proto3 has no required fields
	}
	return &customMessage{Message: m.ProtoReflect(), methods: methods}
}

type customMessage struct {
	protoreflect.Message
	methods protoiface.Methods
}

func (c *customMessage) ProtoReflect() protoreflect.Message   { return c }
func (c *customMessage) Interface() protoreflect.ProtoMessage { return c }
func (c *customMessage) ProtoMethods() *protoiface.Methods    { return &c.methods }

// Reset keeps proto.Unmarshal from clearing the already empty message by reflection.
func (c *customMessage) Reset() {}
