package bincopy

import (
	"os"
	"os/exec"
	"testing"

	"golang.org/x/sys/unix"
)

func TestReplacedProgramRunsDespiteNoexec(t *testing.T) {
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", unix.MS_NOEXEC, "size=16m"); err != nil {
		t.Skipf("needs root to mount a file system: %v", err)
	}
	t.Cleanup(func() { must(t, unix.Unmount(dir, unix.MNT_DETACH)) })
	path, sum := install(t, "#!/bin/sh\necho one\n")
	p := newStore(t, dir, 2*reserve).Save(path, sum)
	must(t, os.Remove(path))
	if out, err := exec.Command(p.Path()).CombinedOutput(); string(out) != "one\n" {
		t.Errorf("%s: got %q, %v", p.Path(), out, err)
	}
}
