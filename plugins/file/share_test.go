//go:build linux

package main

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

// share is a file system with the manners of network shares, over a directory that plays
// the server: what is done there is done by another client.
type share struct {
	server string // the server's side
	mount  string // where this client has it
	before *event
}

// manners are what the share does not offer, and how it answers.
type manners struct {
	noFlags   bool          // renames take no flags, as those of NFS
	noLinks   bool          // there are no hard links, as on FAT
	cached    time.Duration // how long the client keeps sizes, times and names
	renumbers bool          // a file has another inode number at every look
	windows   bool          // names with some characters are refused, files are not synced and keep no modes
	refuses   syscall.Errno // what opening a file is answered with, if not 0
}

// event is done once, just before this client has the server give a file a name.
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
	manners manners
	before  *event
}

// WrapChild gives what is below a node the same manners.
func (n *shareNode) WrapChild(_ context.Context, child fs.InodeEmbedder) fs.InodeEmbedder {
	return &shareNode{child.(*fs.LoopbackNode), n.manners, n.before}
}

func newShare(t *testing.T, m manners) share {
	t.Helper()
	return mountShare(t, t.TempDir(), m)
}

// mountShare is one more client of the server.
func mountShare(t *testing.T, server string, m manners) share {
	t.Helper()
	s := share{server: server, mount: t.TempDir(), before: &event{}}
	data := &fs.LoopbackRoot{Path: s.server}
	data.RootNode = &shareNode{&fs.LoopbackNode{RootData: data}, m, s.before}
	never := time.Duration(0)
	client, err := fs.Mount(s.mount, data.RootNode, &fs.Options{
		AttrTimeout: &m.cached, EntryTimeout: &m.cached, NegativeTimeout: &never,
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

// Fsync is asked for files, as the share has it.
func (n *shareNode) Fsync(context.Context, fs.FileHandle, uint32) syscall.Errno {
	if n.manners.windows {
		return syscall.EINVAL
	}
	return 0
}

// Setattr loses modes where there are none.
func (n *shareNode) Setattr(ctx context.Context, f fs.FileHandle, in *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	if n.manners.windows {
		in.Valid &^= fuse.FATTR_MODE
	}
	return n.LoopbackNode.Setattr(ctx, f, in, out)
}

var inodes atomic.Uint64

func (n *shareNode) Lookup(ctx context.Context, name string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	child, errno := n.LoopbackNode.Lookup(ctx, name, out)
	if errno != 0 || !n.manners.renumbers {
		return child, errno
	}
	return n.NewInode(ctx, &fs.LoopbackNode{RootData: n.RootData}, fs.StableAttr{Mode: child.Mode(), Ino: 1<<32 + inodes.Add(1)}), 0
}

func (n *shareNode) Open(ctx context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	if n.manners.refuses != 0 {
		return nil, 0, n.manners.refuses
	}
	return n.LoopbackNode.Open(ctx, flags)
}

func (n *shareNode) Rename(ctx context.Context, name string, to fs.InodeEmbedder, newName string, flags uint32) syscall.Errno {
	if n.manners.noFlags && flags != 0 {
		return syscall.EINVAL
	}
	if n.manners.windows && strings.ContainsAny(newName, `:?*`) {
		return syscall.EINVAL
	}
	n.before.happen(newName)
	return n.LoopbackNode.Rename(ctx, name, to, newName, flags)
}

func (n *shareNode) Link(ctx context.Context, target fs.InodeEmbedder, name string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	if n.manners.noLinks {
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

// beforeName sets what happens just before the server gives a file this name for this client.
func (s share) beforeName(name string, do func()) {
	s.before.mu.Lock()
	defer s.before.mu.Unlock()
	s.before.name, s.before.do = name, do
}

// appendTo is another client that adds to a file, whose cached size stays what it was.
func (s share) appendTo(t *testing.T, name, more string) {
	t.Helper()
	file, err := os.OpenFile(s.server+"/"+name, os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := file.WriteString(more); err != nil {
		t.Fatal(err)
	}
}
