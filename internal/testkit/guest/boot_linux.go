package guest

import (
	"bytes"
	"cmp"
	"context"
	"embed"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
)

//go:embed init.sh share.sh
var scripts embed.FS

// boot runs a guest until it has finished the job in results, or ctx ends.
func boot(ctx context.Context, tree, results string) error {
	if err := os.CopyFS(results, scripts); err != nil {
		return err
	}
	console, err := os.Create(filepath.Join(results, "console"))
	if err != nil {
		return err
	}
	defer console.Close()
	ctx, kill := context.WithCancel(ctx)
	defer kill()
	// The kernel passes unknown settings to init as variables, and the words after -- as arguments.
	cmd := exec.CommandContext(ctx, filepath.Join(tree, "usr/bin/linux.uml"),
		"mem=3G", "rootfstype=hostfs", "ro", "quiet", "con=null", "con0=null,fd:1", "ssl=null", "uml_dir=/dev/shm",
		"tree="+tree, "results="+results, "init=/bin/bash", "--", filepath.Join(results, "init.sh"))
	cmd.Env = []string{"TMPDIR=/dev/shm", "HOME=/dev/shm"}
	cmd.Stdout, cmd.Stderr = console, console
	// Each process of the guest is also one of the machine. The PID namespace ends them with the kernel.
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWNET,
		Setsid:     true,
		Pdeathsig:  syscall.SIGKILL,
	}
	exitCh := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so that the thread and its mounts end with the guest
		err := cmp.Or(protectFiles(results), pinToOneCore())
		if err == nil {
			err = cmd.Run()
		}
		kill()
		exitCh <- err
	}()
	// A kernel that has halted sometimes spins instead of exiting.
	for pause.For(ctx, time.Second) {
		if text, _ := os.ReadFile(console.Name()); bytes.Contains(text, []byte("reboot: System halted")) {
			kill()
		}
	}
	return <-exitCh
}

// pinToOneCore binds the calling thread to one of its cores. Each system call in the guest switches
// between two processes of the machine, which is much slower across cores.
func pinToOneCore() error {
	var allowed, chosen unix.CPUSet
	if err := unix.SchedGetaffinity(0, &allowed); err != nil {
		return fmt.Errorf("get the CPU affinity: %w", err)
	}
	for core, skip := 0, rand.IntN(allowed.Count()); chosen.Count() == 0; core++ {
		if allowed.IsSet(core) {
			if skip--; skip < 0 {
				chosen.Set(core)
			}
		}
	}
	return unix.SchedSetaffinity(0, &chosen)
}

// protectFiles gives the calling thread a mount namespace in which it can write only to results,
// and to a private /dev/shm for the guest's memory.
func protectFiles(results string) error {
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return fmt.Errorf("create a mount namespace: %w", err)
	}
	readOnly := &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY, Propagation: unix.MS_PRIVATE}
	if err := unix.MountSetattr(unix.AT_FDCWD, "/", unix.AT_RECURSIVE, readOnly); err != nil {
		return fmt.Errorf("make the mounts read-only: %w", err)
	}
	if err := unix.Mount(results, results, "", unix.MS_BIND, ""); err != nil {
		return fmt.Errorf("mount %s: %w", results, err)
	}
	if err := unix.MountSetattr(unix.AT_FDCWD, results, 0, &unix.MountAttr{Attr_clr: unix.MOUNT_ATTR_RDONLY}); err != nil {
		return fmt.Errorf("make %s writable: %w", results, err)
	}
	if err := unix.Mount("guest", "/dev/shm", "tmpfs", 0, "size=4g"); err != nil {
		return fmt.Errorf("mount /dev/shm: %w", err)
	}
	return nil
}
