package ledger

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/fairlead-io/fairlead/runtime/transport"
)

// written returns the path and content of a closed log with the entries from 1 to last.
func written(t testing.TB, last uint64) (path string, data []byte) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "raft", logFile)
	if err := os.Mkdir(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	s, err := openStore(path)
	if err != nil {
		t.Fatal(err)
	}
	for i := uint64(1); i <= last; i += 100 {
		if err := s.StoreLogs(entries(i, min(i+99, last))); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Set([]byte("LastVoteCand"), []byte("node-a")); err != nil {
		t.Fatal(err)
	}
	if err := s.close(); err != nil {
		t.Fatal(err)
	}
	if data, err = os.ReadFile(path); err != nil {
		t.Fatal(err)
	}
	return path, data
}

// wantDetectedOrIntact opens a modified log and checks that either the corruption is reported or
// the entries are still correct.
func wantDetectedOrIntact(t *testing.T, path string, data []byte, last uint64) (found bool) {
	t.Helper()
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	s, err := openStore(path)
	if err != nil {
		if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "mv "+filepath.Dir(path)) {
			t.Errorf("want ErrDamaged with a remedy, got %v", err)
		}
		return true
	}
	defer s.close()
	wantRange(t, s, 1, last)
	return false
}

func TestOpenDetectsCorruptLog(t *testing.T) {
	const last = 1000
	path, whole := written(t, last)
	page := os.Getpagesize()
	change := func(do func(b []byte) []byte) []byte { return do(bytes.Clone(whole)) }
	for name, data := range map[string][]byte{
		"another digit in an entry": bytes.ReplaceAll(whole, []byte("entry 7 "), []byte("entry 5 ")),
		"the last two thirds gone":  change(func(b []byte) []byte { return b[:len(b)/3] }),
		"no more than the start":    change(func(b []byte) []byte { return b[:3*page] }),
		"nothing but zeros":         make([]byte, len(whole)),
		"zeros from the third page": change(func(b []byte) []byte { clear(b[2*page:]); return b }),
	} {
		t.Run(name, func(t *testing.T) {
			if !wantDetectedOrIntact(t, path, data, last) {
				t.Error("opened in silence")
			}
		})
	}
	found := 0
	for at := 2 * page; at+page <= len(whole); at += page {
		if wantDetectedOrIntact(t, path, change(func(b []byte) []byte { clear(b[at : at+page]); return b }), last) {
			found++
		}
	}
	if found == 0 {
		t.Error("no page full of zeros was found")
	}
	found = 0
	for at := 2 * page; at < len(whole); at += 997 { // a prime, so that every part of a page is tested
		if wantDetectedOrIntact(t, path, change(func(b []byte) []byte { b[at] ^= 1 << (at % 8); return b }), last) {
			found++
		}
	}
	if found == 0 {
		t.Error("no flipped bit was found")
	}
}

func TestCorruptionInOpenLogIsReportedAndBlocks(t *testing.T) {
	path, whole := written(t, 100)
	s, err := openStore(path)
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()
	told := make(chan error, 1)
	s.onDamaged = func(err error) {
		told <- err
		runtime.Goexit() // instead of blocking until the process exits
	}
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	for at := 0; ; at++ {
		next := bytes.Index(whole[at:], []byte("entry 7 "))
		if next < 0 {
			break
		}
		at += next
		if _, err := f.WriteAt([]byte("entry 5 "), int64(at)); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	read := make(chan error, 1)
	go func() { var l raft.Log; read <- s.GetLog(7, &l) }()
	select {
	case err := <-told:
		if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "entry 7") {
			t.Errorf("told %v", err)
		}
	case err := <-read:
		t.Errorf("raft gets %v", err)
	case <-time.After(longest):
		t.Error("onDamaged was not called")
	}
}

// decodeAsV2 decodes an entry like ledger version 2, or any other protobuf reader.
func decodeAsV2(t *testing.T, b []byte) (index uint64, data []byte) {
	t.Helper()
	for len(b) > 0 {
		field, kind, n := protowire.ConsumeTag(b)
		if n < 0 {
			t.Fatal(protowire.ParseError(n))
		}
		b = b[n:]
		value := protowire.ConsumeFieldValue(field, kind, b)
		if value < 0 {
			t.Fatal(protowire.ParseError(value))
		}
		switch field {
		case 1:
			index, _ = protowire.ConsumeVarint(b)
		case 4:
			data, _ = protowire.ConsumeBytes(b)
		}
		b = b[value:]
	}
	return index, data
}

func TestEntryChecksumIsCompatibleAcrossVersions(t *testing.T) {
	want := entries(7, 7)[0]
	b := encodeLog(want)
	if index, data := decodeAsV2(t, b); index != 7 || !bytes.Equal(data, want.Data) {
		t.Errorf("an earlier version reads entry %d %q", index, data)
	}
	var l raft.Log
	if err := decodeEntry(7, b[:len(b)-sumSize], &l); err != nil || !bytes.Equal(l.Data, want.Data) {
		t.Errorf("an entry without a checksum is %+v, %v", l, err)
	}
}

func FuzzPages(f *testing.F) {
	_, data := written(f, 60)
	f.Add(data, uint64(3))
	f.Add(data[:len(data)/2], uint64(4))
	f.Fuzz(func(t *testing.T, data []byte, root uint64) {
		p := &pageChecker{
			file: bytes.NewReader(data), size: 4096, count: int64(len(data)/4096) + 1, read: map[uint64]bool{}, each: checkEntry,
		}
		_ = p.tree("", root, nil, nil) // must not panic
	})
}

func TestCorruptSnapshotsErrorIncludesRemedy(t *testing.T) {
	t.Parallel()
	c := bootstrapped(t, "a")
	n := c.leader()
	if err := n.raft.Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	c.kill("a")
	states, err := filepath.Glob(filepath.Join(n.dir, "raft", "snapshots", "*", "state.bin"))
	if err != nil || len(states) == 0 {
		t.Fatal(states, err)
	}
	for _, state := range states {
		if err := os.Truncate(state, 3); err != nil {
			t.Fatal(err)
		}
	}
	port, err := transport.Listen(transport.Config{Address: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = port.Close(within(t)) }()
	_, err = Open(Config{Node: "a", DataDir: n.dir, Stream: port.StreamLayer(), Timing: calm})
	if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "mv "+n.dir+"/raft ") {
		t.Errorf("Open = %v, want ErrDamaged with a remedy", err)
	}
}
