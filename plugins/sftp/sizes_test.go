package main

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// resizing is a server that reports wrong file sizes.
type resizing struct {
	tells   func(size uint64) (told uint64, ok bool)
	without uint32 // attributes to omit
}

func (r resizing) packet(p []byte) []byte {
	const head = 5 // type and ID
	switch in := p[head:]; p[0] {
	case packetAttrs:
		return r.attrs(slices.Clone(p[:head]), &in)
	case packetName:
		out := slices.Clone(p[:head+4])
		in = in[4:]
		for range binary.BigEndian.Uint32(p[head:]) {
			for range 2 { // the file name and the long name
				n := 4 + binary.BigEndian.Uint32(in)
				out, in = append(out, in[:n]...), in[n:]
			}
			out = r.attrs(out, &in)
		}
		return out
	}
	return p
}

// attrs moves the attributes of a file from in to out.
func (r resizing) attrs(out []byte, in *[]byte) []byte {
	flags := binary.BigEndian.Uint32(*in)
	at := len(out)
	out, *in = append(out, (*in)[:4]...), (*in)[4:]
	for _, a := range []struct {
		flag uint32
		size int
	}{{attrSize, 8}, {attrIDs, 8}, {attrMode, 4}, {attrTime, 8}} {
		if flags&a.flag == 0 {
			continue
		}
		value := (*in)[:a.size]
		*in = (*in)[a.size:]
		if a.flag&r.without != 0 {
			binary.BigEndian.PutUint32(out[at:], flags&^a.flag)
		} else if a.flag != attrSize || r.tells == nil {
			out = append(out, value...)
		} else if told, ok := r.tells(binary.BigEndian.Uint64(value)); ok {
			out = binary.BigEndian.AppendUint64(out, told)
		} else {
			binary.BigEndian.PutUint32(out[at:], flags&^attrSize)
		}
	}
	return out
}

func noSize(uint64) (uint64, bool)        { return 0, false }
func halfSize(size uint64) (uint64, bool) { return size / 2, true }
func twiceSize(size uint64) (uint64, bool) {
	return size * 2, true
}

func telling(tells func(uint64) (uint64, bool)) func(*testServer) {
	return meddling(nil, resizing{tells: tells}.packet)
}

func TestFilesArriveCompleteDespiteWrongSizes(t *testing.T) {
	for name, c := range map[string]struct {
		tells      func(uint64) (uint64, bool)
		properties []any
	}{
		"none":         {noSize, nil},
		"0":            {func(uint64) (uint64, bool) { return 0, true }, nil},
		"half":         {halfSize, nil},
		"one less":     {func(size uint64) (uint64, bool) { return max(size, 1) - 1, true }, nil},
		"0 for some":   {func(size uint64) (uint64, bool) { return size % 1000, true }, nil},
		"twice":        {twiceSize, []any{"ignore_sizes", true}},
		"none, ignore": {noSize, []any{"ignore_sizes", true}},
	} {
		t.Run(name, func(t *testing.T) {
			s := startServer(t, telling(c.tells))
			want := map[string][]byte{}
			for _, size := range []int{0, 1, 3000, 300_001, 3 << 20} {
				name := fmt.Sprint(size)
				want[name] = bytes.Repeat([]byte{byte(size), byte(size >> 8), 'x'}, size/3+1)[:size]
				s.write(t, name, want[name])
			}
			h := adaptertest.Start(t, adapter(), adaptertest.Endpoint{
				Name: "in", Receive: true, Properties: with(with(s.props, "stable_for", "10ms"), c.properties...),
				PollEvery: 20 * time.Millisecond, MaxInFlight: 4,
			})
			for _, item := range h.WaitItems("in", len(want)) {
				name := item.Context["sftp.name"]
				content, err := h.Take("in", item.Key)
				if err != nil { // the size is known from now on
					h.List("in")
					content, err = h.Take("in", item.Key)
				}
				if err != nil {
					t.Fatalf("%s bytes: %v", name, err)
				}
				if !bytes.Equal(content.Parts[0].Content, want[name]) {
					t.Errorf("%d bytes of %s arrived", len(content.Parts[0].Content), name)
				}
				if err := h.Settle("in", item.Key, sdk.Delivered); err != nil {
					t.Errorf("settle: %v", err)
				}
			}
			if left := s.names(t); len(left) > 0 {
				t.Errorf("left are %q", left)
			}
		})
	}
}

// A truncated transfer looks the same as an overstated size.
func TestFileShorterThanListedIsRejected(t *testing.T) {
	s := startServer(t, telling(twiceSize))
	s.write(t, "a", []byte("five!"))
	src := newSource(t, s.props)
	_, err := read(t, src, list(t, src)["a"])
	if err == nil || sdk.IsGone(err) || sdk.IsPermanent(err) {
		t.Fatalf("%v, want an error after which the file is read again", err)
	}
	for _, want := range []string{"5 of 10 bytes", "ignore_sizes"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%q lacks %q", err, want)
		}
	}
}

// grow appends to a file without changing its time, as happens within one second.
func grow(t *testing.T, s *testServer, name, more string) {
	t.Helper()
	path := filepath.Join(s.Dir, name)
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteString(more); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(path, info.ModTime(), info.ModTime()); err != nil {
		t.Fatal(err)
	}
}

// Neither the listed size nor the time shows the change. Only reading to EOF does.
func TestGrowingFileWithoutSizeIsNotDeliveredOrDeleted(t *testing.T) {
	s := startServer(t, telling(noSize))
	s.write(t, "a", []byte("first"))
	src := newSource(t, with(s.props, "stable_for", "0s"))
	item := list(t, src)["a"]
	content, err := src.Open(testContext(t), item)
	if err != nil {
		t.Fatal(err)
	}
	for part := range content.Parts {
		if data, err := io.ReadAll(part.Reader); err != nil || string(data) != "first" {
			t.Fatalf("%q, %v", data, err)
		}
	}
	grow(t, s, "a", ", second")
	if err := content.Close(); err == nil || sdk.IsGone(err) {
		t.Errorf("grown before its end was confirmed: %v, want an error after which it is read again", err)
	}
	if data, err := read(t, src, item); err != nil || string(data) != "first, second" {
		t.Fatalf("%q, %v", data, err)
	}
	list(t, src) // the cached size survives a listing
	grow(t, s, "a", ", third")
	if err := src.Settle(testContext(t), item); !sdk.IsGone(err) {
		t.Errorf("settle: %v, want Gone", err)
	}
	if data, err := read(t, src, item); err != nil || string(data) != "first, second, third" {
		t.Fatalf("%q, %v", data, err)
	}
	if err := src.Settle(testContext(t), item); err != nil || len(s.names(t)) > 0 {
		t.Errorf("settle: %v; left are %q", err, s.names(t))
	}
}

// Space is reserved for the listed size. If a file turns out to be larger, its true size is
// measured so that the next attempt reserves enough.
func TestNextListingUsesMeasuredSize(t *testing.T) {
	const size = 1_234_567
	s := startServer(t, telling(noSize))
	s.write(t, "a", make([]byte, size))
	src := newSource(t, s.props)
	item := list(t, src)["a"]
	if item.Size != -1 {
		t.Errorf("size is %d for a file without a listed size, want -1", item.Size)
	}
	content, err := src.Open(testContext(t), item)
	if err != nil {
		t.Fatal(err)
	}
	for part := range content.Parts {
		if _, err := io.ReadFull(part.Reader, make([]byte, 100)); err != nil {
			t.Fatal(err)
		}
	}
	if err := content.Close(); err == nil {
		t.Error("a file that was read in part counts as whole")
	}
	if got := list(t, src)["a"]; got.Size != size || got.Key != item.Key {
		t.Errorf("item %q of %d bytes, want %q of %d", got.Key, got.Size, item.Key, size)
	}
}

func TestMaxSizeAppliesWithoutListedSize(t *testing.T) {
	s := startServer(t, telling(noSize))
	s.write(t, "a", make([]byte, 101))
	src := newSource(t, with(s.props, "max_size", 100))
	if _, err := read(t, src, list(t, src)["a"]); !sdk.IsPermanent(err) {
		t.Errorf("%v, want Permanent", err)
	}
}

func TestUploadsToAServerWithoutSizes(t *testing.T) {
	s := startServer(t, telling(noSize))
	k := newSink(t, s.props)
	m := newMessage(t, "content")
	send(t, k, m)
	wantProbe(t, k, m, sdk.Arrived)
	k = newSink(t, with(s.props, "name", "all", "if_exists", "append"))
	for range 3 {
		send(t, k, m)
	}
	if data, err := os.ReadFile(filepath.Join(s.Dir, "all")); string(data) != strings.Repeat("content", 3) {
		t.Errorf("appended: %q, %v", data, err)
	}
}

// A server may omit the permissions, which also carry the file type.
func TestDirectoriesAreDetectedWithoutPermissions(t *testing.T) {
	s := startServer(t, meddling(nil, resizing{without: attrMode}.packet))
	s.write(t, "a.txt", []byte("a"))
	if err := os.Mkdir(filepath.Join(s.Dir, "sub"), 0o755); err != nil {
		t.Fatal(err)
	}
	if items := list(t, newSource(t, s.props)); len(items) != 1 || items["a.txt"].Key == "" {
		t.Errorf("listed as files: %v", items)
	}
}
