//go:build amd64 || arm64

package handler

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/fairlead-io/fairlead/internal/lib/procscan"
)

// readingCalls are the system calls that have no side effects, regardless of their arguments.
var readingCalls = map[int]bool{
	unix.SYS_READ: true, unix.SYS_PREAD64: true, unix.SYS_READV: true, unix.SYS_PREADV: true, unix.SYS_LSEEK: true,
	unix.SYS_GETDENTS64: true, unix.SYS_FSTAT: true, unix.SYS_NEWFSTATAT: true, unix.SYS_STATX: true,
	unix.SYS_READLINKAT: true, unix.SYS_FACCESSAT: true, unix.SYS_FACCESSAT2: true, unix.SYS_STATFS: true, unix.SYS_FSTATFS: true,
	unix.SYS_GETXATTR: true, unix.SYS_LGETXATTR: true, unix.SYS_FGETXATTR: true,
	unix.SYS_FUTEX: true, unix.SYS_EPOLL_PWAIT: true, unix.SYS_NANOSLEEP: true, unix.SYS_CLOCK_NANOSLEEP: true,
	unix.SYS_EXIT: true, unix.SYS_EXIT_GROUP: true, // it is about to close its files
}

// mayChange reports whether a killed process can still have side effects. A killed process
// executes no more instructions of its own: each thread finishes its current system call, and
// the kernel closes the files. So there are no side effects if every thread is in a read-only
// call, no file is open for writing, and no connection to another machine has data to send. When
// in doubt, mayChange returns true. It ignores files that the runtime also has open, such as the
// data directory's lock and other inherited files, because they are not the adapter's work.
func mayChange(pid int) bool {
	threads, err := procscan.Threads(pid)
	if err != nil {
		return true
	}
	own, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return true
	}
	known := map[string]bool{os.DevNull: true}
	for _, f := range own {
		if target, err := os.Readlink("/proc/self/fd/" + f.Name()); err == nil && strings.HasPrefix(target, "/") {
			known[target] = true
		}
	}
	for _, id := range threads {
		switch p := procscan.Stat(id); {
		case !p.Alive(): // the thread has exited
		case p.Exiting: // closing its files may be flushing writes
			return true
		case !readsOnly(id) || writesFiles(id, known):
			return true
		}
	}
	return false
}

// readsOnly reports whether a thread is in a system call without side effects; see
// proc_pid_syscall(5).
func readsOnly(thread int) bool {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/syscall", thread))
	if err != nil {
		return false
	}
	words := strings.Fields(string(text))
	if len(words) < 4 {
		return false // running, or not in a system call
	}
	call, err := strconv.Atoi(words[0])
	if err != nil {
		return false
	}
	if call == unix.SYS_OPENAT {
		flags, err := strconv.ParseUint(words[3], 0, 64)
		return err == nil && flags&(unix.O_CREAT|unix.O_TRUNC) == 0
	}
	return readingCalls[call]
}

// writesFiles reports whether a thread has a file open for writing or a non-local connection. It
// reads only the links in /proc, because accessing the file itself could block.
func writesFiles(thread int, known map[string]bool) bool {
	dir := fmt.Sprintf("/proc/%d/fd", thread)
	files, err := os.ReadDir(dir)
	if err != nil {
		return true
	}
	var local map[string]bool
	for _, f := range files {
		target, err := os.Readlink(filepath.Join(dir, f.Name()))
		inode, socket := strings.CutPrefix(target, "socket:[")
		switch {
		case err != nil:
			return true
		case known[target], strings.HasPrefix(target, "pipe:"):
		case socket:
			if local == nil {
				local = localSockets(thread)
			}
			if !local[strings.TrimSuffix(inode, "]")] {
				return true
			}
		case target == "anon_inode:[io_uring]":
			return true
		case strings.HasPrefix(target, "anon_inode:"):
		case !openedToRead(thread, f.Name()):
			return true
		}
	}
	return false
}

// localSockets returns the inodes of the Unix sockets in the thread's network namespace.
func localSockets(thread int) map[string]bool {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/net/unix", thread))
	if err != nil {
		return nil
	}
	inodes := map[string]bool{}
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) > 6 {
			inodes[words[6]] = true
		}
	}
	return inodes
}

func openedToRead(thread int, file string) bool {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/fdinfo/%s", thread, file))
	if err != nil {
		return false
	}
	for line := range strings.Lines(string(text)) {
		if octal, ok := strings.CutPrefix(line, "flags:"); ok {
			flags, err := strconv.ParseUint(strings.TrimSpace(octal), 8, 64)
			return err == nil && flags&unix.O_ACCMODE == unix.O_RDONLY
		}
	}
	return false
}
