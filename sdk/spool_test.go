package sdk

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"
)

// Regression: a full disk suspended the items being read. Spool errors belong to the node; only
// source errors belong to the item.
func TestSpoolErrorBacksOffEndpoint(t *testing.T) {
	hash := newHasher()
	defer hash.sum()
	away := &spooler{dir: filepath.Join(t.TempDir(), "missing")}
	if _, _, err := away.spool(0, strings.NewReader("x"), hash); !IsDisconnected(err) {
		t.Errorf("a spool that cannot be written to: %v; want it to back off the endpoint", err)
	}
	broken := &spooler{dir: t.TempDir()}
	if _, _, err := broken.spool(0, iotest.ErrReader(errors.New("reset")), hash); err == nil || IsDisconnected(err) {
		t.Errorf("a source that cannot be read: %v; want an error of the item", err)
	}
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Skip("no /dev/full here")
	}
	defer full.Close()
	if _, err := broken.fill(full, strings.NewReader("x"), hash); !IsDisconnected(err) {
		t.Errorf("a full disk: %v; want it to back off the endpoint", err)
	}
}

// The checksum is computed concurrently with reading, from buffers that are reused.
func TestSpooledContentChecksum(t *testing.T) {
	content := make([]byte, 2*announceEvery+12345)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	want := sha256.Sum256(content)
	for name, reader := range map[string]func(io.Reader) io.Reader{
		"full buffers":           func(r io.Reader) io.Reader { return r },
		"half buffers":           iotest.HalfReader,
		"the end with last data": iotest.DataErrReader,
	} {
		var reported []int64
		s := &spooler{ctx: t.Context(), dir: t.TempDir(), inlineLeft: 1000, expected: int64(len(content)), began: time.Now()}
		s.announced, s.announce = true, func(_ string, available int64) { reported = append(reported, available) }
		part, err := s.part(Part{Reader: reader(bytes.NewReader(content))}, 0)
		if err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(part.GetSpooled())
		if err != nil || !bytes.Equal(got, content) || !bytes.Equal(part.GetSha256(), want[:]) {
			t.Errorf("%s: %d of %d bytes with checksum %x (%v), want %x", name, len(got), len(content), part.GetSha256(), err, want)
		}
		if !slices.Equal(reported, []int64{announceEvery, 2 * announceEvery}) {
			t.Errorf("%s: progress was reported at %v", name, reported)
		}
	}
}
