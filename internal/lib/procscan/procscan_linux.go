package procscan

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"strings"
)

// Process flags of the kernel's sched.h.
const (
	flagExiting      = 0x4
	flagKernelThread = 0x200000
)

// PIDs returns the IDs of all visible processes. After an error, the list is incomplete.
func PIDs() ([]int, error) { return listIDs("/proc") }

// Threads returns the IDs of a process's threads, which [Stat] accepts, too.
func Threads(pid int) ([]int, error) { return listIDs(fmt.Sprintf("/proc/%d/task", pid)) }

func listIDs(dir string) (ids []int, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if id, err := strconv.Atoi(e.Name()); err == nil {
			ids = append(ids, id)
		}
	}
	return ids, err
}

// Process is a snapshot of /proc/PID/stat; see proc_pid_stat(5).
type Process struct {
	pid int
	// Name is the program's short name.
	Name string
	// State is a letter such as R, D or Z, or "" if the process does not exist.
	State                 string
	Parent, Group         int
	Exiting, KernelThread bool
	// NoEnvironment means that the process has no environment, or that the caller may not read it.
	NoEnvironment bool
}

// Stat returns a snapshot of a process, or the zero Process if it does not exist.
func Stat(pid int) Process {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return Process{}
	}
	return parseStat(pid, data)
}

func parseStat(pid int, data []byte) Process {
	// The format is "PID (NAME) STATE PPID ...", and the name may contain anything.
	begin, end := bytes.IndexByte(data, '('), bytes.LastIndexByte(data, ')')
	if begin < 0 || end < begin {
		return Process{}
	}
	rest := strings.Fields(string(data[end+1:]))
	field := func(number int) string { // numbered as in the man page
		if number-3 >= len(rest) {
			return ""
		}
		return rest[number-3]
	}
	p := Process{pid: pid, Name: string(data[begin+1 : end]), State: field(3), NoEnvironment: field(51) == "0"}
	p.Parent, _ = strconv.Atoi(field(4))
	p.Group, _ = strconv.Atoi(field(5))
	flags, _ := strconv.ParseUint(field(9), 10, 64)
	p.Exiting, p.KernelThread = flags&flagExiting != 0, flags&flagKernelThread != 0
	return p
}

// Alive reports whether the process exists and has not exited.
func (p Process) Alive() bool { return p.State != "" && p.State != "Z" && p.State != "X" }

// Blocked reports whether the process is in uninterruptible sleep.
func (p Process) Blocked() bool { return p.State == "D" }

// Environ returns the process's initial environment, with a NUL after each variable. It is empty if
// the process has exited or belongs to another user. It is also empty for a blocked process, whose
// memory may be locked, so that the read would block, too.
func (p Process) Environ() []byte {
	if p.State == "" || p.Blocked() {
		return nil
	}
	env, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", p.pid))
	return env
}
