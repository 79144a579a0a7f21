package amqp10

import (
	"bytes"
	"net"
	"sync/atomic"
)

// wire is a connection that tells which frames have gone out; the library does not.
type wire struct {
	net.Conn
	// transfers counts the frames with messages. After a failed send, the count tells whether any
	// part of the message has gone out.
	transfers atomic.Uint64
	// creditCh has capacity 1, and is filled when a frame with credit goes out.
	creditCh chan struct{}
}

func newWire(raw net.Conn) *wire { return &wire{Conn: raw, creditCh: make(chan struct{}, 1)} }

// These bytes begin the body of a frame, behind the frame's header.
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
