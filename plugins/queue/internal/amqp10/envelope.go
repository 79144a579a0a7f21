package amqp10

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"sync/atomic"

	"github.com/Azure/go-amqp"
)

// The library closes a link when it cannot decode a message, such as one with a char or a decimal.
// That would block the queue for good, and make a broker delete a durable subscription. So the
// library gets each message inside data sections, which it always accepts, and decodes the message
// itself only in openEnvelope, where a failure concerns no other.

const (
	list8 = 0xc0
	// maxTransferPrefix limits a transfer frame without its payload. The usual size is below 100 bytes.
	maxTransferPrefix = 16 << 10
)

var (
	protocolHeader = []byte("AMQP")
	// dataSection is followed by a length of four bytes.
	dataSection = []byte{0x00, 0x53, 0x75, 0xb0}
	// transferDescriptors are the short and the long encoding.
	transferDescriptors = [][]byte{transferFrame, {0x00, 0x80, 0, 0, 0, 0, 0, 0, 0, 0x14}}

	errBadFrame = errors.New("the broker sent a malformed AMQP frame")
)

// enveloper reads a connection, and turns the payload of each transfer frame into a data section.
type enveloper struct {
	in *bufio.Reader
	// prefix is the unread part of a rewritten frame's start. After it, rest bytes pass unchanged.
	prefix []byte
	rest   int
	// transfers counts transfer frames.
	transfers atomic.Uint64
}

func newEnveloper(r io.Reader) *enveloper {
	// The library judges the first bytes, which may belong to another protocol.
	return &enveloper{in: bufio.NewReaderSize(r, maxTransferPrefix), rest: frameHeader}
}

func (e *enveloper) Read(p []byte) (int, error) {
	if len(e.prefix) == 0 && e.rest == 0 {
		if err := e.nextFrame(); err != nil {
			return 0, err
		}
	}
	if len(e.prefix) > 0 {
		n := copy(p, e.prefix)
		e.prefix = e.prefix[n:]
		return n, nil
	}
	n, err := e.in.Read(p[:min(len(p), e.rest)])
	e.rest -= n
	return n, err
}

// nextFrame sets prefix and rest. AMQP 1.0, section 2.3, has the layout of a frame.
func (e *enveloper) nextFrame() error {
	header, err := e.in.Peek(frameHeader)
	if err != nil {
		return err
	}
	if bytes.HasPrefix(header, protocolHeader) { // sent again after SASL
		e.rest = frameHeader
		return nil
	}
	size := binary.BigEndian.Uint32(header)
	bodyStart := 4 * int(header[4])
	if size > math.MaxInt32 || bodyStart < frameHeader || bodyStart > int(size) {
		return errBadFrame
	}
	start, err := e.in.Peek(min(int(size), maxTransferPrefix))
	if err != nil {
		return err
	}
	length, err := transferLength(start[bodyStart:])
	if err != nil {
		return err
	}
	if length == 0 {
		e.rest = int(size)
		return nil
	}
	e.transfers.Add(1)
	payloadStart := bodyStart + length
	e.rest = int(size) - payloadStart
	e.prefix = append(bytes.Clone(start[:payloadStart]), dataSection...)
	e.prefix = binary.BigEndian.AppendUint32(e.prefix, uint32(e.rest))
	binary.BigEndian.PutUint32(e.prefix, uint32(len(e.prefix)+e.rest))
	_, err = e.in.Discard(payloadStart)
	return err
}

// transferLength returns the length of the performative that starts a frame's body, or 0 unless it
// is a transfer.
func transferLength(body []byte) (int, error) {
	for _, descriptor := range transferDescriptors {
		list, isTransfer := bytes.CutPrefix(body, descriptor)
		if !isTransfer {
			continue
		}
		var length int64
		switch {
		case len(list) >= 2 && list[0] == list8:
			length = 2 + int64(list[1])
		case len(list) >= 5 && list[0] == list32:
			length = 5 + int64(binary.BigEndian.Uint32(list[1:]))
		}
		if length == 0 || length > int64(len(list)) {
			return 0, errBadFrame
		}
		return len(descriptor) + int(length), nil
	}
	return 0, nil
}

// openEnvelope decodes a received message in place. After an error, m has the sections before the
// faulty one, and the whole encoded message as its body.
func openEnvelope(m *amqp.Message) error {
	encoded := bytes.Join(m.Data, nil)
	m.Data = nil
	err := m.UnmarshalBinary(encoded)
	if err == nil {
		return nil
	}
	m.Data, m.Value, m.Sequence = [][]byte{encoded}, nil, nil
	return fmt.Errorf("decode AMQP message: %w", err)
}
