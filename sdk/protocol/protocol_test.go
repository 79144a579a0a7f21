package protocol

import (
	"testing"

	"google.golang.org/grpc/mem"
)

func TestPooledBuffersAreAtMostTwiceTheMessageSize(t *testing.T) {
	for size := frameBytes; size <= WindowBytes; size += size / 4 {
		if got := cap(*mem.DefaultBufferPool().Get(size)); got < size || got > 2*size {
			t.Errorf("a message of %d bytes got a buffer of %d bytes, want at most twice its size", size, got)
		}
	}
}
