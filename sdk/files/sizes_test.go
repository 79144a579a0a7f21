package files

import (
	"errors"
	"testing"
)

// ofSize simulates a file of the given size for endOf.
func ofSize(size int64) func(int64) (bool, error) {
	return func(at int64) (bool, error) { return at < size, nil }
}

func TestEndOfFile(t *testing.T) {
	for _, size := range []int64{0, 1, 2, 3, 1000, 1 << 20} {
		for _, hint := range []int64{0, 1, 2, 999, 1000, 1001, 1 << 20, 1 << 40} {
			if got, err := endOf(ofSize(size), hint); err != nil || got != size {
				t.Errorf("size %d, hint %d: %d, %v", size, hint, got, err)
			}
		}
	}
	if got, err := endOf(func(int64) (bool, error) { return true, nil }, 0); err == nil {
		t.Errorf("a file without an end: %d", got)
	}
	broke := errors.New("the connection broke")
	for _, hint := range []int64{0, 10} {
		if end, err := endOf(func(int64) (bool, error) { return false, broke }, hint); !errors.Is(err, broke) {
			t.Errorf("the file ends at %d, %v, want %v", end, err, broke)
		}
	}
}

// The last piece of an earlier attempt may have holes.
func TestResumeKeepsOnlyCompleteChunks(t *testing.T) {
	for size, want := range map[int64]int64{0: 0, 1: 0, writeBuffer: 0, writeBuffer + 1: writeBuffer, 2 * writeBuffer: writeBuffer, 5*writeBuffer + 7: 5 * writeBuffer} {
		if got := resumableBytes(size); got != want {
			t.Errorf("of %d bytes %d count, want %d", size, got, want)
		}
	}
}
