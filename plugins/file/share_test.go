//go:build linux

package main

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

// share is a FUSE file system for what the real mounts of internal/testkit/guest cannot do: lack a
// feature, fail with a chosen error, or let another client act just before a rename. A directory
// plays the server.
type share struct {
	server string // the server's side
	mount  string // this client's mount point
	before *event
}

// quirks are the share's limitations and odd behaviors.
type quirks struct {
	noFlags   bool          // renames take no flags, as those of NFS
	noLinks   bool          // there are no hard links, as on FAT
	renumbers bool          // every stat returns a different inode number
	windows   bool          // some characters are rejected, and fsync and modes are unsupported
	refuses   syscall.Errno // if not 0, the error for opening a file
	// repeatsRename, if set, makes the first rename to a linking name happen twice.
	repeatsRename *sync.Once
}

// event runs once, just before this client renames or links a file.
type event struct {
	mu   sync.Mutex
	name string
	do   func()
}

func (e *event) happen(name string) {
	e.mu.Lock()
	do := e.do
	if do == nil || name != e.name {
		e.mu.Unlock()
		return
	}
	e.do = nil
	e.mu.Unlock()
	do()
}

type shareNode struct {
	*fs.LoopbackNode
	quirks quirks
	before *event
}

// WrapChild gives child nodes the same quirks.
func (n *shareNode) WrapChild(_ context.Context, child fs.InodeEmbedder) fs.InodeEmbedder {
	return &shareNode{child.(*fs.LoopbackNode), n.quirks, n.before}
}

func newShare(t *testing.T, m quirks) share {
	t.Helper()
	return mountShare(t, t.TempDir(), m)
}

// mountShare mounts the server's directory as another client.
func mountShare(t *testing.T, server string, m quirks) share {
	t.Helper()
	s := share{server: server, mount: t.TempDir(), before: &event{}}
	data := &fs.LoopbackRoot{Path: s.server}
	data.RootNode = &shareNode{&fs.LoopbackNode{RootData: data}, m, s.before}
	never := time.Duration(0)
	client, err := fs.Mount(s.mount, data.RootNode, &fs.Options{
		AttrTimeout: &never, EntryTimeout: &never, NegativeTimeout: &never,
		MountOptions: fuse.MountOptions{FsName: "share", DirectMountStrict: true},
	})
	if err != nil {
		t.Skipf("a FUSE file system cannot be mounted here: %v", err)
	}
	t.Cleanup(func() {
		if err := client.Unmount(); err != nil {
			t.Errorf("unmount: %v", err)
		}
	})
	return s
}

// Fsync fails if the share does not support it.
func (n *shareNode) Fsync(context.Context, fs.FileHandle, uint32) syscall.Errno {
	if n.quirks.windows {
		return syscall.EINVAL
	}
	return 0
}

// Setattr ignores modes if the share does not support them.
func (n *shareNode) Setattr(ctx context.Context, f fs.FileHandle, in *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	if n.quirks.windows {
		in.Valid &^= fuse.FATTR_MODE
	}
	return n.LoopbackNode.Setattr(ctx, f, in, out)
}

var inodes atomic.Uint64

func (n *shareNode) Lookup(ctx context.Context, name string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	child, errno := n.LoopbackNode.Lookup(ctx, name, out)
	if errno != 0 || !n.quirks.renumbers {
		return child, errno
	}
	return n.NewInode(ctx, &fs.LoopbackNode{RootData: n.RootData}, fs.StableAttr{Mode: child.Mode(), Ino: 1<<32 + inodes.Add(1)}), 0
}

func (n *shareNode) Open(ctx context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	if n.quirks.refuses != 0 {
		return nil, 0, n.quirks.refuses
	}
	return n.LoopbackNode.Open(ctx, flags)
}

func (n *shareNode) Rename(ctx context.Context, name string, to fs.InodeEmbedder, newName string, flags uint32) syscall.Errno {
	if n.quirks.noFlags && flags != 0 {
		return syscall.EINVAL
	}
	if n.quirks.windows && strings.ContainsAny(newName, `:?*`) {
		return syscall.EINVAL
	}
	n.before.happen(newName)
	if n.quirks.repeatsRename != nil && strings.HasSuffix(newName, ".linking.part") {
		n.quirks.repeatsRename.Do(func() { n.LoopbackNode.Rename(ctx, name, to, newName, flags) })
	}
	return n.LoopbackNode.Rename(ctx, name, to, newName, flags)
}

func (n *shareNode) Link(ctx context.Context, target fs.InodeEmbedder, name string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	if n.quirks.noLinks {
		return nil, syscall.EPERM
	}
	n.before.happen(name)
	return n.LoopbackNode.Link(ctx, target, name, out)
}

// beforeNameErr is beforeName for an action that can fail, and returns a function that gets its
// error. A channel carries the error because the race detector sees no ordering through the kernel.
func (s share) beforeNameErr(name string, do func() error) (result func() error) {
	errCh := make(chan error, 1)
	s.beforeName(name, func() { errCh <- do() })
	return func() error {
		select {
		case err := <-errCh:
			return err
		default:
			return errors.New("no file was given the name " + name)
		}
	}
}

// beforeName registers an action to run just before this client gives a file this name.
func (s share) beforeName(name string, do func()) {
	s.before.mu.Lock()
	defer s.before.mu.Unlock()
	s.before.name, s.before.do = name, do
}
