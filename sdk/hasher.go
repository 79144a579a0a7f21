package sdk

import (
	"crypto/sha256"
	"sync"
)

const (
	// copyBuffer is the number of bytes that are read and written at once.
	copyBuffer = 256 << 10
	// hashedBuffers is how many buffers a hasher has, so that neither side waits for each piece of
	// the other.
	hashedBuffers = 4
)

var copyBuffers = sync.Pool{New: func() any { return new([copyBuffer]byte) }}

// hasher computes the SHA-256 of large content on a goroutine of its own, because that takes about as
// long as receiving and writing the content. One goroutine calls its methods, and sum last.
type hasher struct {
	// fullCh is closed by sum. Both channels have room for all buffers.
	freeCh, fullCh chan []byte
	sumCh          chan []byte
	lent           []*[copyBuffer]byte
}

func newHasher() *hasher {
	h := &hasher{freeCh: make(chan []byte, hashedBuffers), fullCh: make(chan []byte, hashedBuffers), sumCh: make(chan []byte, 1)}
	go func() {
		hash := sha256.New()
		for piece := range h.fullCh {
			hash.Write(piece)
			h.freeCh <- piece[:copyBuffer]
		}
		h.sumCh <- hash.Sum(nil)
	}()
	return h
}

// buffer returns room for the next piece, which has to be passed to add.
func (h *hasher) buffer() []byte {
	if len(h.freeCh) > 0 || len(h.lent) == hashedBuffers {
		return <-h.freeCh
	}
	b := copyBuffers.Get().(*[copyBuffer]byte)
	h.lent = append(h.lent, b)
	return b[:]
}

// add hashes the beginning of a buffer. The caller may read the piece until its next call.
func (h *hasher) add(piece []byte) { h.fullCh <- piece }

// sum returns the checksum of all pieces.
func (h *hasher) sum() []byte {
	close(h.fullCh)
	sum := <-h.sumCh
	for _, b := range h.lent {
		copyBuffers.Put(b)
	}
	return sum
}
