package amqp10

import (
	"bytes"
	"net"
	"sync/atomic"
)

// wire wraps a connection to observe frames, which the library does not expose.
type wire struct {
	net.Conn
	incoming *enveloper
	// transfers counts transfer frames. After a failed send, it shows whether any part of the
	// message was written.
	transfers atomic.Uint64
	// creditCh has capacity 1 and is signaled when a flow frame is written.
	creditCh chan struct{}
}

func newWire(raw net.Conn) *wire {
	return &wire{Conn: raw, incoming: newEnveloper(raw), creditCh: make(chan struct{}, 1)}
}

// Read implements net.Conn. Every message that arrives this way needs openEnvelope.
func (w *wire) Read(p []byte) (int, error) { return w.incoming.Read(p) }

// Prefixes of a frame's body, which follows the frame header.
var (
	flowFrame     = []byte{0x00, 0x53, 0x13}
	transferFrame = []byte{0x00, 0x53, 0x14}
)

const frameHeader = 8

// Write implements net.Conn. The library writes one frame at a time.
func (w *wire) Write(p []byte) (int, error) {
	switch body := p[min(len(p), frameHeader):]; {
	case bytes.HasPrefix(body, transferFrame):
		w.transfers.Add(1)
	case bytes.HasPrefix(body, flowFrame):
		select {
		case w.creditCh <- struct{}{}:
		default:
		}
	}
	return w.Conn.Write(p)
}
