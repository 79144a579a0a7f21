package files_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// memory is a file server in memory, on which a test can interrupt a process at every call. It is
// not safe for concurrent use.
type memory struct {
	files map[string]*inode
	dirs  map[string]bool
	ticks time.Duration
}

type inode struct {
	data     []byte
	modified time.Time
}

func newMemory() *memory {
	return &memory{files: map[string]*inode{}, dirs: map[string]bool{".": true, "out": true, "tmp": true}}
}

// now advances at every call, so that no two changes have the same time.
func (d *memory) now() time.Time {
	d.ticks += time.Millisecond
	return time.Now().Add(d.ticks)
}

func (d *memory) put(name, content string) { d.files[name] = &inode{[]byte(content), d.now()} }

func (d *memory) names() []string { return slices.Sorted(maps.Keys(d.files)) }

// isTemporary is the rule of a consumer or a cleanup job, for all kinds of temporary names.
func isTemporary(name string) bool {
	return strings.HasSuffix(name, ".part") || strings.HasSuffix(name, ".TMP") || strings.HasSuffix(name, ".old")
}

// cleanUp is a job that deletes temporary files.
func (d *memory) cleanUp() {
	maps.DeleteFunc(d.files, func(name string, _ *inode) bool { return isTemporary(name) })
}

// links is the NFS style: it overwrites with a rename, and avoids overwriting with a hard link.
const links = both + 1

// process is one process's connection to a memory.
type process struct {
	*memory
	renameStyle renameStyle
	calls       int
	// intercept runs in place of each call, if it is set.
	intercept func(call, name string, do func() error) error
}

var errCrashed = errors.New("the process has crashed")

// crashAfter lets n calls take effect. The reply to the last one is lost.
func (p *process) crashAfter(n int) *process {
	p.intercept = func(_, _ string, do func() error) error {
		if p.calls > n {
			return errCrashed
		}
		if err := do(); p.calls < n {
			return err
		}
		return errCrashed
	}
	return p
}

func (p *process) call(call, name string, do func() error) error {
	p.calls++
	if p.intercept != nil {
		return p.intercept(call, name, do)
	}
	return do()
}

// on runs a call that needs an existing file.
func (p *process) on(call, name string, do func(*inode) error) error {
	return p.call(call, name, func() error {
		if f := p.files[name]; f != nil {
			return do(f)
		}
		return fs.ErrNotExist
	})
}

func (f *inode) info(name string) fs.FileInfo {
	return files.Info{Base: path.Base(name), Bytes: int64(len(f.data)), Modified: f.modified}
}

func (p *process) List(_ context.Context, dir string) (all []fs.FileInfo, err error) {
	err = p.call("list", dir, func() error {
		if !p.dirs[dir] {
			return fs.ErrNotExist
		}
		for _, name := range p.names() {
			if path.Dir(name) == dir {
				all = append(all, p.files[name].info(name))
			}
		}
		return nil
	})
	return all, err
}

func (p *process) Stat(_ context.Context, name string) (info fs.FileInfo, err error) {
	if p.dirs[name] {
		return files.Info{Base: name, Type: fs.ModeDir}, p.call("stat", name, func() error { return nil })
	}
	err = p.on("stat", name, func(f *inode) error { info = f.info(name); return nil })
	return info, err
}

func (p *process) Open(_ context.Context, name string, offset int64) (r io.ReadCloser, err error) {
	err = p.on("open", name, func(f *inode) error { r = io.NopCloser(bytes.NewReader(f.data[offset:])); return nil })
	return r, err
}

func (p *process) Create(_ context.Context, name string) (io.WriteCloser, error) {
	w := &memoryWriter{p: p, name: name}
	return w, p.call("create", name, func() error {
		if p.files[name] != nil {
			return fs.ErrExist
		}
		if !p.dirs[path.Dir(name)] {
			return fs.ErrNotExist
		}
		p.put(name, "")
		w.inode = p.files[name]
		return nil
	})
}

func (p *process) Resume(_ context.Context, name string, offset int64) (io.WriteCloser, error) {
	w := &memoryWriter{p: p, name: name}
	return w, p.on("resume", name, func(f *inode) error { w.inode, f.data = f, f.data[:offset]; return nil })
}

type memoryWriter struct {
	*inode
	p    *process
	name string
}

func (w *memoryWriter) Write(b []byte) (int, error) {
	return len(b), w.p.call("write", w.name, func() error {
		w.data, w.modified = append(w.data, b...), w.p.now()
		return nil
	})
}

func (w *memoryWriter) Close() error { return w.p.call("sync", w.name, func() error { return nil }) }

func (w *memoryWriter) CloseUnsynced() error { return nil }

func (p *process) Rename(_ context.Context, from, to string, replace bool) error {
	if replace && p.renameStyle == refuses || !replace && p.renameStyle == replaces {
		return errors.ErrUnsupported
	}
	if replace || p.renameStyle != links {
		return p.rename(from, to, replace, false)
	}
	linking := files.LinkingName(from)
	if err := p.rename(from, linking, true, false); err != nil {
		return err
	}
	if err := p.rename(linking, to, false, true); err != nil {
		return errors.Join(err, p.rename(linking, from, true, false))
	}
	return p.Remove(context.Background(), linking)
}

func (p *process) rename(from, to string, replace, link bool) error {
	return p.on("rename", from, func(f *inode) error {
		if !replace && p.files[to] != nil {
			return fs.ErrExist
		}
		if !p.dirs[path.Dir(to)] {
			return fs.ErrNotExist
		}
		if p.files[to] = f; !link {
			delete(p.files, from)
		}
		return nil
	})
}

func (p *process) Remove(_ context.Context, name string) error {
	return p.on("remove", name, func(*inode) error { delete(p.files, name); return nil })
}

func (p *process) SetTime(_ context.Context, name string, modified time.Time) error {
	return p.on("settime", name, func(f *inode) error { f.modified = modified; return nil })
}

func (p *process) Mkdir(_ context.Context, dir string) error {
	return p.call("mkdir", dir, func() error { p.dirs[dir] = true; return nil })
}

func (p *process) SyncDirectory(_ context.Context, dir string) error {
	return p.call("syncdir", dir, func() error { return nil })
}

func (p *process) Close() error { return nil }

// stagingSink is what files.NewSink returns.
type stagingSink interface {
	sdk.StagingSink
	sdk.Prober
}

// open returns a port that writes to the directory out.
func (p *process) open(t testing.TB, port files.Port) stagingSink {
	t.Helper()
	port.Directory = template(t, "out")
	if port.Name.String() == "" {
		port.Name = template(t, "order.xml")
	}
	if port.Placement.IfExists == "" {
		port.Placement.IfExists = files.ExistsReplace
	}
	port.Near = p.renameStyle == links
	return files.NewSink(port, p, sdk.Env{Log: slog.New(slog.DiscardHandler)}).(stagingSink)
}

func mustStage(t testing.TB, k sdk.StagingSink, m *sdk.Message) string {
	t.Helper()
	receipt, err := k.Stage(t.Context(), m)
	if err != nil {
		t.Fatalf("stage: %v", err)
	}
	return receipt
}
