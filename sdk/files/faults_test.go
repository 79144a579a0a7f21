package files_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/internal/testkit/testlog"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// faulty is a folder with injectable faults.
type faulty struct {
	styledFolder
	// before runs ahead of each call. If it returns an error, the call is skipped.
	before func(call, path string) error
	// after runs after a successful rename.
	after func() error
	// content reads a file, if it is set.
	content func(io.ReadCloser, int64) io.ReadCloser
}

var errBroke = errors.New("the connection broke")

func (f faulty) fails(call, path string) error {
	if f.before == nil {
		return nil
	}
	return f.before(call, path)
}

func (f faulty) List(ctx context.Context, dir string) ([]fs.FileInfo, error) {
	if err := f.fails("list", dir); err != nil {
		return nil, err
	}
	return f.styledFolder.List(ctx, dir)
}

func (f faulty) Open(ctx context.Context, path string, offset int64) (io.ReadCloser, error) {
	if err := f.fails("open", path); err != nil {
		return nil, err
	}
	r, err := f.styledFolder.Open(ctx, path, offset)
	if err == nil && f.content != nil {
		r = f.content(r, offset)
	}
	return r, err
}

func (f faulty) Rename(ctx context.Context, from, to string, replace bool) error {
	call := "rename"
	if replace {
		call = "replace"
	}
	err := f.fails(call, to)
	if err == nil {
		err = f.styledFolder.Rename(ctx, from, to, replace)
	}
	if err == nil && f.after != nil {
		err = f.after()
	}
	return err
}

func env(t testing.TB) sdk.Env {
	return sdk.Env{Endpoint: "orders", Log: testlog.New(t)}
}

func template(t testing.TB, text string) sdk.Template {
	t.Helper()
	made, err := sdk.ParseTemplate(text)
	if err != nil {
		t.Fatal(err)
	}
	return made
}

func newSink(t testing.TB, server files.FileSystem, name, ifExists string) sdk.Prober {
	t.Helper()
	k := files.NewSink(files.Port{
		Directory: here, Name: template(t, name), Placement: files.Placement{IfExists: ifExists},
	}, server, env(t))
	return k.(sdk.Prober)
}

func newMessage(t testing.TB, content string) *sdk.Message {
	t.Helper()
	id, err := uuid.NewV7()
	if err != nil {
		t.Fatal(err)
	}
	return &sdk.Message{ID: id.String(), Parts: []sdk.MessagePart{sdk.InlinePart("body", "", []byte(content))}}
}

func TestLostRenameReplyIsResolvedByProbe(t *testing.T) {
	for name, c := range map[string]struct {
		carriedOut bool
		want       sdk.Arrival
	}{"carried out": {true, sdk.Arrived}, "not carried out": {false, sdk.Absent}} {
		t.Run(name, func(t *testing.T) {
			d := newDisk(t)
			server := faulty{styledFolder: styledFolder{folder{d.dir}, replaces}}
			if c.carriedOut {
				server.after = func() error { return errBroke }
			} else {
				server.before = func(call, _ string) error {
					if call == "replace" {
						return errBroke
					}
					return nil
				}
			}
			m := newMessage(t, "one order")
			err := newSink(t, server, "order.xml", files.ExistsReplace).Send(t.Context(), m)
			if !errors.Is(err, errBroke) || sdk.IsDisconnected(err) || sdk.IsBusy(err) {
				t.Fatalf("send: %v, want an error that leaves open whether it has arrived", err)
			}
			next := newSink(t, styledFolder{folder{d.dir}, replaces}, "order.xml", files.ExistsReplace) // the next owner
			if got, err := next.Probe(t.Context(), m); got != c.want || err != nil {
				t.Errorf("probe: %v, %v, want %v", got, err, c.want)
			}
			m.Redelivered = true
			if err := next.Send(t.Context(), m); err != nil {
				t.Fatal(err)
			}
			if names := d.names(t); len(names) != 1 || names[0] != "order.xml" {
				t.Errorf("there are %q, want the order alone", names)
			}
		})
	}
}

func TestUploadTakenBeforeRenameIsInDoubt(t *testing.T) {
	d := newDisk(t)
	k := newSink(t, greedy{folder{d.dir}}, "order.xml", files.ExistsReplace)
	err := k.Send(t.Context(), newMessage(t, "order"))
	if err == nil || sdk.IsDisconnected(err) || sdk.IsBusy(err) || !strings.Contains(err.Error(), files.TemporaryPrefix) {
		t.Errorf("send: %v, want an error that counts and says what to do", err)
	}
}

// greedy has a consumer that takes each file as soon as it is closed.
type greedy struct{ folder }

func (g greedy) Create(ctx context.Context, path string) (io.WriteCloser, error) {
	w, err := g.folder.Create(ctx, path)
	return taken{w, func() error { return os.Remove(g.at(path)) }}, err
}

type taken struct {
	io.WriteCloser
	take func() error
}

func (t taken) Close() error { return errors.Join(t.WriteCloser.Close(), t.take()) }

func TestOnlyOneConcurrentSendGetsAFreeName(t *testing.T) {
	d := newDisk(t)
	var arrived atomic.Int32
	var all sync.WaitGroup
	for i := range 20 {
		k := newSink(t, styledFolder{folder{d.dir}, replaces}, "order.xml", files.ExistsFail)
		m := newMessage(t, fmt.Sprintf("order %d", i))
		all.Go(func() {
			if err := k.Send(t.Context(), m); err == nil {
				arrived.Add(1)
			} else if sdk.IsBusy(err) || sdk.IsDisconnected(err) || sdk.IsPermanent(err) {
				t.Errorf("%v does not follow the port's retry", err)
			}
		})
	}
	all.Wait()
	if n := arrived.Load(); n != 1 {
		t.Errorf("%d messages were sent under one name, want 1", n)
	}
	if names := d.names(t); len(names) != 1 {
		t.Errorf("there are %q, want the order alone", names)
	}
}

func TestStaleLockIsRemoved(t *testing.T) {
	d := newDisk(t)
	server := faulty{styledFolder: styledFolder{folder{d.dir}, replaces}}
	died := errors.New("the process died")
	server.before = func(call, path string) error {
		if call == "replace" && path == "order.xml" {
			panic(died)
		}
		return nil
	}
	func() {
		defer func() { _ = recover() }()
		_ = newSink(t, stuck{server}, "order.xml", files.ExistsFail).Send(t.Context(), newMessage(t, "first"))
	}()
	lock := ""
	for _, name := range d.names(t) {
		if strings.Contains(name, "lock") {
			lock = name
		}
	}
	if lock == "" {
		t.Fatal("the dead process has left no lock, so this test tests nothing")
	}
	next := newSink(t, styledFolder{folder{d.dir}, replaces}, "order.xml", files.ExistsFail)
	if err := next.Send(t.Context(), newMessage(t, "second")); err == nil {
		t.Fatal("the name was given under another one's lock")
	}
	if err := newSink(t, styledFolder{folder{d.dir}, replaces}, "ORDER.xml", files.ExistsFail).Send(t.Context(), newMessage(t, "second")); err == nil {
		t.Error("a name that is the same where letter case does not count was given under the lock")
	}
	if err := newSink(t, styledFolder{folder{d.dir}, replaces}, "other.xml", files.ExistsFail).Send(t.Context(), newMessage(t, "x")); err != nil {
		t.Errorf("another name: %v", err)
	}
	old := time.Now().Add(-time.Hour)
	if err := os.Chtimes(filepath.Join(d.dir, lock), old, old); err != nil {
		t.Fatal(err)
	}
	if err := next.Send(t.Context(), newMessage(t, "second")); err != nil {
		t.Error(err)
	}
}

// The second crash happens while the first one's lock is being checked, and leaves another lock.
func TestLocksOfCrashedProcessesDoNotChangeAName(t *testing.T) {
	disk := newMemory()
	send := func(crashes bool) error {
		p := &process{memory: disk, renameStyle: replaces}
		locked := false
		p.intercept = func(call, name string, do func() error) error {
			if crashes && locked {
				return errCrashed
			}
			err := do()
			locked = call == "create" && strings.Contains(name, "lock") && err == nil
			return err
		}
		k := p.open(t, files.Port{Placement: files.Placement{IfExists: files.ExistsRename}})
		return k.Send(t.Context(), newMessage(t, "order"))
	}
	for range 2 {
		if err := send(true); err == nil {
			t.Fatal("the process did not crash")
		}
	}
	if err := send(false); !sdk.IsBusy(err) {
		t.Fatalf("got %v and the files %q, want the message to wait", err, disk.names())
	}
	disk.ticks += time.Hour
	if err := send(false); err != nil || disk.files["out/order.xml"] == nil {
		t.Errorf("got %v and the files %q, want out/order.xml", err, disk.names())
	}
}

// stuck never removes files, like a process that has crashed.
type stuck struct{ faulty }

func (s stuck) Remove(context.Context, string) error { return errBroke }

func TestFileInUseIsRetriedLater(t *testing.T) {
	d := newDisk(t)
	d.put(t, "order.xml", []byte("order"))
	server := faulty{styledFolder: styledFolder{folder{d.dir}, replaces}, before: func(call, _ string) error {
		if call == "open" {
			return files.InUse(errors.New("sharing violation"))
		}
		return nil
	}}
	src := newSource(t, server)
	items, err := src.List(t.Context())
	if err != nil || len(items) != 1 {
		t.Fatalf("%d items, %v, want 1", len(items), err)
	}
	if _, err := src.Open(t.Context(), items[0]); !sdk.IsBusy(err) {
		t.Errorf("open: %v, want Busy", err)
	}
}

func newSource(t testing.TB, server files.FileSystem, edits ...func(*files.Location)) sdk.PolledSource {
	t.Helper()
	l := files.Location{
		Protocol: "file", Directory: ".", SizeIs: sdk.Exact,
		Selection: files.Selection{Pattern: "*"}, Taking: files.PickupOptions{AfterDelivery: files.AfterDelete},
	}
	for _, edit := range edits {
		edit(&l)
	}
	src, err := files.NewSource(l, server, env(t))
	if err != nil {
		t.Fatal(err)
	}
	return src
}

// breaking fails after a given number of bytes.
type breaking struct {
	io.ReadCloser
	left int
}

func (b *breaking) Read(p []byte) (int, error) {
	if b.left == 0 {
		return 0, errBroke
	}
	n, err := b.ReadCloser.Read(p[:min(len(p), b.left)])
	b.left -= n
	return n, err
}

func TestLargeDownloadResumesAfterDisconnect(t *testing.T) {
	d := newDisk(t)
	want := bytes.Repeat([]byte("0123456789abcdef"), 5<<20/16)
	d.put(t, "large", want)
	var opened []int64
	server := faulty{styledFolder: styledFolder{folder{d.dir}, replaces}, content: func(r io.ReadCloser, offset int64) io.ReadCloser {
		opened = append(opened, offset)
		return &breaking{r, 2 << 20}
	}}
	if got, err := readAll(t, newSource(t, server)); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%d bytes, %v, want the %d bytes of the file", len(got), err, len(want))
	}
	if len(opened) != 3 || opened[1] != 2<<20 {
		t.Errorf("the file was opened at %v, want every 2 MiB", opened)
	}
}

func TestDownloadFailsIfItCannotResume(t *testing.T) {
	d := newDisk(t)
	d.put(t, "large", bytes.Repeat([]byte("x"), 5<<20))
	race.Synctest(t, func(t *testing.T) {
		down, opened := sdk.Disconnected(errors.New("the server is down")), 0
		server := faulty{styledFolder: styledFolder{folder{d.dir}, replaces}, before: func(call, _ string) error {
			if call == "open" {
				if opened++; opened > 1 {
					return down
				}
			}
			return nil
		}, content: func(r io.ReadCloser, _ int64) io.ReadCloser { return &breaking{r, 2 << 20} }}
		began := time.Now()
		if got, err := readAll(t, newSource(t, server)); !sdk.IsDisconnected(err) {
			t.Errorf("%d bytes, %v, want Disconnected", len(got), err)
		}
		if took := time.Since(began); opened < 3 || took > time.Minute {
			t.Errorf("gave up after %v and %d attempts", took, opened)
		}
	})
}

func TestResumeNeverSplicesTwoVersions(t *testing.T) {
	d := newDisk(t)
	d.put(t, "large", bytes.Repeat([]byte("old "), 1<<20))
	earlier := time.Now().Add(-time.Hour) // or both might have the same time
	if err := os.Chtimes(filepath.Join(d.dir, "large"), earlier, earlier); err != nil {
		t.Fatal(err)
	}
	server := faulty{styledFolder: styledFolder{folder{d.dir}, replaces}, content: func(r io.ReadCloser, offset int64) io.ReadCloser {
		if offset == 0 {
			d.put(t, "large", bytes.Repeat([]byte("new "), 1<<20))
		}
		return &breaking{r, 2 << 20}
	}}
	if got, err := readAll(t, newSource(t, server)); !sdk.IsGone(err) {
		t.Errorf("%d bytes, %v, want Gone", len(got), err)
	}
}

func readAll(t testing.TB, src sdk.PolledSource) ([]byte, error) {
	t.Helper()
	items, err := src.List(t.Context())
	if err != nil || len(items) != 1 {
		t.Fatalf("%d items, %v, want 1", len(items), err)
	}
	content, err := src.Open(t.Context(), items[0])
	if err != nil {
		return nil, err
	}
	var got []byte
	for part, partErr := range content.Parts {
		if partErr != nil {
			t.Fatal(partErr)
		}
		got, err = io.ReadAll(part.Reader)
	}
	return got, errors.Join(err, content.Close())
}

// wire is a connection to a folder that breaks when a test says so.
type wire struct {
	folder
	broken *atomic.Bool
}

func (w wire) List(ctx context.Context, dir string) ([]fs.FileInfo, error) {
	if w.broken.Load() {
		return nil, errBroke
	}
	return w.folder.List(ctx, dir)
}

func (w wire) Remove(context.Context, string) error { return errBroke }

func TestBrokenConnectionIsRetriedOnlyIfSafe(t *testing.T) {
	d := newDisk(t)
	var dialed []*atomic.Bool
	server := files.NewConnections(func(context.Context) (files.FileSystem, error) {
		dialed = append(dialed, &atomic.Bool{})
		return wire{folder{d.dir}, dialed[len(dialed)-1]}, nil
	}, files.Limits{Connections: 1, Shared: 2, Timeout: timeout})
	defer server.Close()
	for range 3 {
		if _, err := server.List(t.Context(), "."); err != nil {
			t.Fatal(err)
		}
	}
	if len(dialed) != 1 {
		t.Fatalf("%d connections for three calls, want 1", len(dialed))
	}
	dialed[0].Store(true)
	if _, err := server.List(t.Context(), "."); err != nil || len(dialed) != 2 {
		t.Errorf("after the connection broke: %v, %d connections, want another one", err, len(dialed))
	}
	if err := server.Remove(t.Context(), "x"); !errors.Is(err, errBroke) || len(dialed) != 2 {
		t.Errorf("remove: %v, %d connections, want the error of the only attempt", err, len(dialed))
	}
}

// silent is a server that never answers.
type silent struct {
	folder
	calls, most *atomic.Int32
}

func (s silent) List(ctx context.Context, _ string) ([]fs.FileInfo, error) {
	now := s.calls.Add(1)
	for was := s.most.Load(); now > was && !s.most.CompareAndSwap(was, now); was = s.most.Load() {
	}
	defer s.calls.Add(-1)
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestSilentServerTimesOutWithinConnectionLimits(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		var dialed, calls, most atomic.Int32
		server := files.NewConnections(func(context.Context) (files.FileSystem, error) {
			dialed.Add(1)
			return silent{calls: &calls, most: &most}, nil
		}, files.Limits{Connections: 2, Shared: 3, Timeout: time.Minute})
		defer server.Close()
		began := time.Now()
		var all sync.WaitGroup
		for range 10 {
			all.Go(func() {
				if _, err := server.List(t.Context(), "."); err == nil || !strings.Contains(err.Error(), "timeout") {
					t.Errorf("list: %v, want a timeout", err)
				}
			})
		}
		synctest.Wait()
		if n, c := dialed.Load(), calls.Load(); n != 2 || c != 6 {
			t.Errorf("%d connections with %d calls, want 2 with 6", n, c)
		}
		all.Wait()
		if took := time.Since(began); took > 5*time.Minute || most.Load() != 6 {
			t.Errorf("ten calls took %v, with %d running concurrently", took, most.Load())
		}
	})
}
