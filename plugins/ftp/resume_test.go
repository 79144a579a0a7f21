package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// brittleFile is a file whose first transfers are interrupted.
type brittleFile struct {
	content []byte
	// The transfer is interrupted by snap after piece bytes, breaks times.
	piece, breaks int
	snap          func(c *scriptedConn, data net.Conn)

	mu      sync.Mutex
	changed bool // the modification time has changed
	offsets []int
	offset  int
}

func (f *brittleFile) facts() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	modify := "20260105103300"
	if f.changed {
		modify = "20260105103301"
	}
	return fmt.Sprintf("type=file;size=%d;modify=%s; a", len(f.content), modify)
}

func (f *brittleFile) change() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.changed = true
}

func (f *brittleFile) rest(c *scriptedConn, arg string) {
	if _, err := fmt.Sscan(arg, &f.offset); err != nil {
		c.say("501 %v", err)
		return
	}
	c.say("350 from there")
}

func (f *brittleFile) retr(c *scriptedConn, _ string) {
	from := f.offset
	f.offset, f.offsets = 0, append(f.offsets, from)
	if len(f.offsets) > f.breaks {
		c.transfer(func(data net.Conn) { _, _ = data.Write(f.content[from:]) })
		return
	}
	c.say("150 here it comes")
	data, err := c.data.Accept()
	if err != nil {
		return
	}
	_, _ = data.Write(f.content[from : from+f.piece])
	f.snap(c, data)
}

func (f *brittleFile) start(t *testing.T, more map[string]handler) *scriptedServer {
	handlers := map[string]handler{
		"MLSD": func(c *scriptedConn, _ string) { sends(f.facts()+"\r\n")(c, "") },
		"MLST": func(c *scriptedConn, _ string) { c.say("250-details\r\n %s\r\n250 end", f.facts()) },
		"REST": f.rest, "RETR": f.retr,
	}
	for verb, h := range more {
		handlers[verb] = h
	}
	return startScripted(t, "MLST", handlers)
}

// aborted closes the data connection and reports an aborted transfer.
func aborted(c *scriptedConn, data net.Conn) {
	data.Close()
	c.say("426 transfer aborted")
}

const mebibyte = 1 << 20

// resumeTries is the maximum number of consecutive attempts to resume a download.
const resumeTries = 5

func TestInterruptedDownloadResumes(t *testing.T) {
	t.Parallel()
	for name, snap := range map[string]func(c *scriptedConn, data net.Conn){
		"426": aborted,
		"421": func(c *scriptedConn, data net.Conn) {
			data.Close()
			c.say("421 good night")
			c.Conn.Close()
		},
		"server gone":                 func(c *scriptedConn, data net.Conn) { data.Close(); c.Conn.Close() },
		"stall":                       func(c *scriptedConn, data net.Conn) { c.hang(); data.Close() },
		"confirmed, though not whole": func(c *scriptedConn, data net.Conn) { data.Close(); c.say("226 done") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := &brittleFile{content: noise(1, 6*mebibyte), piece: 2 * mebibyte, breaks: 2, snap: snap}
			s := f.start(t, nil)
			src := newSource(t, s.props("timeout", "4s"))
			got, err := read(t, src, list(t, src)["a"])
			if err != nil || !bytes.Equal(got, f.content) {
				t.Fatalf("read %d bytes, %v; want all of %d", len(got), err, len(f.content))
			}
			if want := []int{0, f.piece, 2 * f.piece}; fmt.Sprint(f.offsets) != fmt.Sprint(want) {
				t.Errorf("the transfers began at %d, want %d", f.offsets, want)
			}
			if n := src.server.pool.Stats().Operations; n != 0 {
				t.Errorf("%d places are not given back", n)
			}
		})
	}
}

// Unless the file is certainly unchanged, it is read again from the start.
func TestDownloadRestartsIfResumeIsUnsafe(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		change func(f *brittleFile) map[string]handler
		props  []any
	}{
		"changed before": {func(f *brittleFile) map[string]handler {
			f.snap = func(c *scriptedConn, data net.Conn) { f.change(); aborted(c, data) }
			return nil
		}, nil},
		"changed after the look": {func(f *brittleFile) map[string]handler {
			return map[string]handler{"REST": func(c *scriptedConn, arg string) { f.change(); f.rest(c, arg) }}
		}, nil},
		"REST refused": {func(*brittleFile) map[string]handler {
			return map[string]handler{"REST": says("502 no")}
		}, nil},
		"REST ignored": {func(*brittleFile) map[string]handler {
			return map[string]handler{"REST": says("350 sure")}
		}, nil},
		"too little":           {func(f *brittleFile) map[string]handler { f.piece = 1000; return nil }, nil},
		"time may be the same": {func(*brittleFile) map[string]handler { return nil }, []any{"stable_for", "0s"}},
		"ascii":                {func(*brittleFile) map[string]handler { return nil }, []any{"transfer", "ascii"}},
	} {
		t.Run(name, func(t *testing.T) {
			if name == "REST refused" && testing.Short() {
				t.Skip("slow: waits through 15 seconds of retry pauses")
			}
			t.Parallel()
			f := &brittleFile{content: noise(1, 4*mebibyte), piece: 2 * mebibyte, breaks: 1, snap: aborted}
			more := row.change(f)
			s := f.start(t, more)
			src := newSource(t, s.props(append([]any{"timeout", "4s"}, row.props...)...))
			if _, err := read(t, src, list(t, src)["a"]); err == nil || sdk.IsPermanent(err) {
				t.Errorf("error %v, want one to try again after", err)
			}
			if n := src.server.pool.Stats().Operations; n != 0 {
				t.Errorf("%d places are not given back", n)
			}
			got, err := read(t, src, list(t, src)["a"])
			if err != nil || !bytes.Equal(got, f.content) {
				t.Errorf("the next attempt read %d bytes, %v; want all of %d", len(got), err, len(f.content))
			}
		})
	}
}

// Resuming stops if the server stays down, but continues as long as each transfer makes progress.
func TestResumeStopsWithoutProgress(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("slow: waits through 15 seconds of retry pauses")
	}
	f := &brittleFile{content: noise(1, 4*mebibyte), piece: 2 * mebibyte, breaks: 1, snap: aborted}
	logins := 0
	s := f.start(t, map[string]handler{"PASS": func(c *scriptedConn, _ string) {
		if logins++; logins > 1 {
			c.say("421 closed for today")
			c.Conn.Close()
			return
		}
		c.say("230 welcome")
	}})
	src := newSource(t, s.props("connections", 1, "timeout", "4s"))
	_, err := read(t, src, list(t, src)["a"])
	mustContain(t, err, "after 2097152 of")
	if logins != 1+resumeTries {
		t.Errorf("%d logins, want %d", logins, 1+resumeTries)
	}
}

// cutData breaks a download's data connection.
func cutData(t *testing.T, c *session) {
	t.Helper()
	c.mu.Lock()
	var data []*rollingConn
	for raw := range c.raw {
		if raw.Conn.RemoteAddr().String() != c.end.addr {
			data = append(data, raw)
		}
	}
	c.mu.Unlock()
	if len(data) != 1 {
		t.Fatalf("there are %d data connections", len(data))
	}
	data[0].Close()
}

// watchedServer records the most recently opened file.
type watchedServer struct {
	*server
	opened *download
}

func (w *watchedServer) OpenSized(ctx context.Context, name string, offset, size int64) (io.ReadCloser, error) {
	r, err := w.server.OpenSized(ctx, name, offset, size)
	if err == nil {
		w.opened = r.(*download)
	}
	return r, err
}

func newWatchedSource(t testing.TB, props map[string]any) (*source, *watchedServer) {
	t.Helper()
	src := newSource(t, props)
	watched := &watchedServer{server: src.server}
	s, err := files.NewSource(decode[receiveProperties](t, props).location(), watched, testEnv(t))
	if err != nil {
		t.Fatal(err)
	}
	src.PolledSource = s
	return src, watched
}

// readWithCut cuts the data connection after the given number of bytes.
func readWithCut(t *testing.T, src sdk.PolledSource, watched *watchedServer, item sdk.Item, after int64, then func()) ([]byte, error) {
	t.Helper()
	watched.opened = nil
	content, err := src.Open(testContext(t), item)
	if err != nil {
		t.Fatal(err)
	}
	var got bytes.Buffer
	for part := range content.Parts {
		if _, err := io.CopyN(&got, part.Reader, after); err != nil {
			t.Fatal(err)
		}
		cutData(t, watched.opened.link.c)
		then()
		if _, err := io.Copy(&got, part.Reader); err != nil {
			content.Close()
			return got.Bytes(), err
		}
	}
	return got.Bytes(), content.Close()
}

func TestInteropInterruptedDownload(t *testing.T) {
	t.Parallel()
	test := func(t *testing.T, s *realServer) {
		old, newer := noise(1, 12*mebibyte), noise(2, 12*mebibyte)
		past := time.Date(2026, 1, 5, 10, 33, 17, 0, time.UTC)
		put := func(content []byte, at time.Time) {
			s.write(t, "next", content)
			next := filepath.Join(s.Dir, "next")
			if err := os.Chtimes(next, at, at); err != nil {
				t.Fatal(err)
			}
			if err := os.Rename(next, filepath.Join(s.Dir, "big.edi")); err != nil {
				t.Fatal(err)
			}
		}
		put(old, past)
		src, watched := newWatchedSource(t, s.props)
		item := list(t, src)["big.edi"]
		got, err := readWithCut(t, src, watched, item, 2*mebibyte, func() {})
		if err != nil || !bytes.Equal(got, old) {
			t.Fatalf("read %d bytes, %v; want all of %d", len(got), err, len(old))
		}
		_, err = readWithCut(t, src, watched, item, 2*mebibyte, func() { put(newer, past.Add(time.Second)) })
		mustContain(t, err, "has changed since it was listed")
		if err := src.Settle(testContext(t), item); !sdk.IsGone(err) {
			t.Errorf("settling what was replaced: %v, want it to be gone", err)
		}
		if got, err := read(t, src, list(t, src)["big.edi"]); err != nil || !bytes.Equal(got, newer) {
			t.Errorf("read %d bytes of the new file, %v", len(got), err)
		}
	}
	everyRealServer(t, test)
	t.Run("pureftpd plain", func(t *testing.T) { test(t, startReal(t, "pureftpd")) })
}
