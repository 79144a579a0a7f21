// Package disks gives tests file systems whose power can be cut. Killing a process keeps the page
// cache, so only a cut shows a missing sync.
//
// A disk is a sparse image on a loop device. It needs Linux, root, and mkfs.ext4 or mkfs.xfs.
// Torn sectors and drive caches are not modeled.
//
// On these file systems, any sync also makes all earlier renames durable. To find a missing sync,
// give each machine its own disk, and cut just after the last operation.
package disks

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
	"time"
)

// The kinds of file system.
const (
	Ext4 = "ext4"
	XFS  = "xfs"
)

// Kinds lists all kinds.
var Kinds = []string{Ext4, XFS}

const (
	imageSize      = 2 << 30
	commandTimeout = 2 * time.Minute
)

// settings has the arguments for each kind. Without a sync, ext4 commits only after ten minutes, and XFS
// after 30 seconds.
var settings = map[string]struct {
	mkfs  []string
	mount string
}{
	Ext4: {[]string{"-q", "-b", "4096", "-J", "size=16", "-E", "lazy_itable_init=0,lazy_journal_init=0"}, "loop,commit=600"},
	XFS:  {[]string{"-q"}, "loop,nouuid"},
}

// Disk is a file system that a test has created.
type Disk struct {
	// Dir is the mount point.
	Dir   string
	kind  string
	image string
	// off is set once the file system has been shut down.
	off bool
}

// Require skips the test if it cannot have disks.
func Require(t testing.TB) {
	t.Helper()
	if testing.Short() || runtime.GOOS != "linux" || os.Getuid() != 0 {
		t.Skip("power cuts need root on Linux")
	}
	for _, kind := range Kinds {
		if _, err := exec.LookPath("mkfs." + kind); err != nil {
			t.Skipf("%v; install e2fsprogs and xfsprogs", err)
		}
	}
}

// Each runs a subtest with a new disk of each kind.
func Each(t *testing.T, test func(*testing.T, *Disk)) {
	t.Helper()
	Require(t)
	for _, kind := range Kinds {
		t.Run(kind, func(t *testing.T) { test(t, New(t, kind, t.TempDir())) })
	}
}

// New is like [Mount], but skips the test if it cannot have disks, and closes the disk when it ends.
func New(t testing.TB, kind, dir string) *Disk {
	t.Helper()
	Require(t)
	d, err := Mount(kind, dir)
	must(t, err)
	t.Cleanup(func() { must(t, d.Close()) })
	return d
}

// Mount moves a directory to a new disk, with its files. It creates a missing directory.
func Mount(kind, dir string) (*Disk, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	before, err := os.Open(dir) // still reaches the files that the mount hides
	if err != nil {
		return nil, err
	}
	defer before.Close()
	d := &Disk{Dir: dir, kind: kind}
	if d.image, err = newImage(); err != nil {
		return nil, err
	}
	if err = run("mkfs."+kind, append(settings[kind].mkfs, d.image)...); err == nil {
		err = d.mount()
	}
	if err != nil {
		return nil, errors.Join(err, os.Remove(d.image))
	}
	files := fmt.Sprintf("/proc/%d/fd/%d/.", os.Getpid(), before.Fd())
	if err := errors.Join(os.RemoveAll(filepath.Join(dir, "lost+found")), run("cp", "-a", files, dir), d.Sync()); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

func newImage() (path string, err error) {
	f, err := os.CreateTemp("", "fl-disk-")
	if err != nil {
		return "", err
	}
	return f.Name(), errors.Join(f.Truncate(imageSize), f.Close())
}

func (d *Disk) mount() error {
	return run("mount", "-t", d.kind, "-o", settings[d.kind].mount, d.image, d.Dir)
}

// Sync makes everything on the disk durable, as a partner does before it considers a file sent.
func (d *Disk) Sync() error { return syncFileSystem(d.Dir) }

// Cut is [Disk.PowerCycle] for a test that fails on error.
func (d *Disk) Cut(t testing.TB) {
	t.Helper()
	must(t, d.PowerCycle())
}

// Fail makes every further operation fail until the next cut. It stands in for killing code that runs in
// the test's own process.
func (d *Disk) Fail(t testing.TB) {
	t.Helper()
	must(t, d.powerOff())
}

func (d *Disk) powerOff() error {
	if d.off {
		return nil
	}
	d.off = true
	return shutDown(d.Dir, d.image)
}

// PowerCycle discards all that was not synced, and mounts the disk again. Kill its users first.
func (d *Disk) PowerCycle() error {
	if err := d.powerOff(); err != nil {
		return err
	}
	// A server's private mount namespace can keep the old file system alive, so the new one needs a copy.
	next, err := newImage()
	if err != nil {
		return err
	}
	if err := errors.Join(run("cp", "--sparse=always", d.image, next), d.Close()); err != nil {
		return errors.Join(err, os.Remove(next))
	}
	d.image, d.off = next, false
	return d.mount()
}

// Close unmounts the disk and deletes it.
func (d *Disk) Close() error { return errors.Join(unmount(d.Dir), os.Remove(d.image)) }

func run(program string, args ...string) error {
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	if out, err := exec.CommandContext(ctx, program, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %q: %w: %s", program, args, err, out)
	}
	return nil
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
