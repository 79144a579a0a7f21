package sdk

import (
	"crypto/sha256"
	"sync"
)

const (
	// copyBuffer is the size of a copy buffer, in bytes.
	copyBuffer = 256 << 10
	// hashedBuffers is the number of buffers per hasher. Having several lets copying and hashing
	// overlap.
	hashedBuffers = 4
)

var copyBuffers = sync.Pool{New: func() any { return new([copyBuffer]byte) }}

// hasher computes the SHA-256 of large content in a separate goroutine, because hashing takes
// about as long as receiving and writing. Its methods must be called from a single goroutine,
// with sum last.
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
		for chunk := range h.fullCh {
			hash.Write(chunk)
			h.freeCh <- chunk[:copyBuffer]
		}
		h.sumCh <- hash.Sum(nil)
	}()
	return h
}

// buffer returns a buffer for the next chunk. The caller must pass it to add.
func (h *hasher) buffer() []byte {
	if len(h.freeCh) > 0 || len(h.lent) == hashedBuffers {
		return <-h.freeCh
	}
	b := copyBuffers.Get().(*[copyBuffer]byte)
	h.lent = append(h.lent, b)
	return b[:]
}

// add hashes a prefix of a buffer. The caller may keep reading it until the next call on h.
func (h *hasher) add(chunk []byte) { h.fullCh <- chunk }

// sum returns the checksum of all chunks.
func (h *hasher) sum() []byte {
	close(h.fullCh)
	sum := <-h.sumCh
	for _, b := range h.lent {
		copyBuffers.Put(b)
	}
	return sum
}
