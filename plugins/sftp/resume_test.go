package main

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

const largeSize = 8 << 20

func randomContent(t *testing.T) []byte {
	t.Helper()
	content := make([]byte, largeSize)
	if _, err := rand.Read(content); err != nil {
		t.Fatal(err)
	}
	return content
}

// No connection lives long enough for the whole file.
func TestInterruptedDownloadResumes(t *testing.T) {
	s := startServer(t)
	proxy := adaptertest.NewProxy(t, s.addr)
	content := randomContent(t)
	s.write(t, "large", content)
	src := newSource(t, with(s.props, "address", proxy.Addr))
	item := list(t, src)["large"]
	proxy.CutAfter(largeSize / 2)
	got, err := read(t, src, item)
	if err != nil || !bytes.Equal(got, content) {
		t.Errorf("read %d bytes (the right ones: %v), %v", len(got), bytes.Equal(got, content), err)
	}
}

// begun reads the start of a large file, stopping before all of the rest has been requested.
func begun(t *testing.T, src sdk.PolledSource, content []byte) *sdk.Content {
	t.Helper()
	opened, err := src.Open(testContext(t), list(t, src)["large"])
	if err != nil {
		t.Fatal(err)
	}
	for part := range opened.Parts {
		got, err := io.ReadAll(io.LimitReader(part.Reader, largeSize/2))
		if err != nil || !bytes.Equal(got, content[:largeSize/2]) {
			t.Fatalf("read %d bytes, %v", len(got), err)
		}
	}
	return opened
}

func TestDownloadDoesNotResumeChangedFile(t *testing.T) {
	s := startServer(t)
	content := randomContent(t)
	s.write(t, "large", content)
	src := newSource(t, s.props)
	opened := begun(t, src, content)
	s.write(t, "large", make([]byte, largeSize))
	later := time.Now().Add(time.Hour)
	if err := os.Chtimes(filepath.Join(s.Dir, "large"), later, later); err != nil {
		t.Fatal(err)
	}
	s.cut()
	for part := range opened.Parts {
		got, err := io.ReadAll(part.Reader)
		if !sdk.IsGone(err) {
			t.Errorf("read on: %v, want that the listed file is gone", err)
		}
		if !bytes.Equal(got, content[largeSize/2:][:len(got)]) {
			t.Error("the rest is another file's")
		}
	}
	if err := opened.Close(); !sdk.IsGone(err) {
		t.Errorf("close: %v, want that the listed file is gone", err)
	}
}

// stingy returns short reads, as some servers do. The library mistakes them for EOF.
type stingy struct{ io.ReaderAt }

// ReadAt implements io.ReaderAt.
func (s stingy) ReadAt(p []byte, at int64) (int, error) {
	if len(p) < 1000 {
		return s.ReaderAt.ReadAt(p, at)
	}
	n, err := s.ReaderAt.ReadAt(p[:1000], at)
	return n, cmp.Or(err, io.EOF)
}

func TestShortReads(t *testing.T) {
	content := randomContent(t)[:12_345]
	for at, last := range []bool{false, true} {
		p := &piece{data: make([]byte, len(content))}
		if err := p.read(stingy{bytes.NewReader(content)}, int64(at)); err != nil || !bytes.Equal(p.data, content[at:]) || p.last != last {
			t.Errorf("from %d: %v, %d bytes, last %v; want %d, %v", at, err, len(p.data), p.last, len(content)-at, last)
		}
	}
}

// unsent fails as the library does when the connection is closed before a request is sent.
type unsent struct{}

// ReadAt implements io.ReaderAt.
func (unsent) ReadAt([]byte, int64) (int, error) {
	return 0, fmt.Errorf("failed to send packet: %w", io.EOF)
}

func TestUnsentRequestIsNotEOF(t *testing.T) {
	p := &piece{data: make([]byte, 10)}
	if err := p.read(unsent{}, 0); err == nil || p.last {
		t.Errorf("read: %v, the file's last piece: %v; want an error, false", err, p.last)
	}
}
