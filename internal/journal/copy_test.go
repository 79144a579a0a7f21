package journal

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestDumpHasEverythingButADamagedBlock(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	add(t, s, 1, 10)
	size := s.Stats().Bytes
	add(t, s, 11, 20)
	if err := os.Truncate(filepath.Join(dir, "00000001"+segmentSuffix), size+1); err != nil {
		t.Fatal(err)
	}
	var file bytes.Buffer
	if err := s.Reader().Export(t.Context(), DumpWriter{&file}, nil); !errors.As(err, &UnreadableError{}) {
		t.Fatalf("got the error %v", err)
	}
	file.WriteString("the rest")
	r, restored := bufio.NewReader(&file), open(t, t.TempDir())
	if err := restored.Import(DumpReader(r)); err != nil {
		t.Fatal(err)
	}
	wantMessages(t, restored, names(1, 10))
	if rest, _ := io.ReadAll(r); string(rest) != "the rest" {
		t.Errorf("the dump is followed by %q", rest)
	}
}

func TestNewMemberCopiesAnAlmostFullJournal(t *testing.T) {
	peer, s := open(t, t.TempDir()), open(t, t.TempDir())
	for first := uint64(1); first < 12_000; first += 200 {
		add(t, peer, first, first+199)
	}
	s.SetRetention(Retention{MaxBytes: peer.Stats().Bytes * 100 / 86})
	repairFrom(t, s, peer, Position{cluster, 12_000})
	wantMessages(t, s, names(1, 12_000))
}
