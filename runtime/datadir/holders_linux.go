package datadir

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

const (
	// maxHolders is the maximum number of processes to report. A few are enough to identify the
	// owner.
	maxHolders = 8
	// searchTimeout limits the time spent scanning processes.
	searchTimeout = 500 * time.Millisecond
)

// holders returns the visible processes that have the file at path open. It ignores errors,
// because processes can exit during the scan.
func holders(path string) []Holder {
	wanted, err := os.Stat(path)
	if err != nil {
		return nil
	}
	proc, err := os.Open("/proc")
	if err != nil {
		return nil
	}
	defer proc.Close()
	names, err := proc.Readdirnames(-1)
	if err != nil {
		return nil
	}
	var found []Holder
	end := time.Now().Add(searchTimeout)
	for _, name := range names {
		if time.Now().After(end) || len(found) == maxHolders {
			break
		}
		pid, err := strconv.Atoi(name)
		if err != nil || pid == os.Getpid() {
			continue
		}
		if holds(pid, wanted) {
			found = append(found, describe(pid))
		}
	}
	return found
}

// describe returns a process's program and state, as far as they can be read.
func describe(pid int) Holder {
	h, dir := Holder{PID: pid}, filepath.Join("/proc", strconv.Itoa(pid))
	if program, err := os.Readlink(filepath.Join(dir, "exe")); err == nil {
		h.Name = filepath.Base(strings.TrimSuffix(program, " (deleted)"))
	} else if short, err := os.ReadFile(filepath.Join(dir, "comm")); err == nil {
		h.Name = strings.TrimSpace(string(short))
	}
	stat, _ := os.ReadFile(filepath.Join(dir, "stat"))
	// The state follows the name, which is in parentheses and may itself contain parentheses.
	_, state, _ := strings.Cut(string(stat[bytes.LastIndexByte(stat, ')')+1:]), " ")
	h.Stuck = strings.HasPrefix(state, "D")
	return h
}

// holds reports whether the process has the file open.
func holds(pid int, wanted os.FileInfo) bool {
	dir := filepath.Join("/proc", strconv.Itoa(pid), "fd")
	fds, err := os.ReadDir(dir)
	if err != nil {
		return false
	}
	for _, fd := range fds {
		link := filepath.Join(dir, fd.Name())
		// Compare the name first: calling stat on every open file could block on a network file
		// system whose server is down.
		target, err := os.Readlink(link)
		if err != nil || filepath.Base(target) != fileName {
			continue
		}
		if info, err := os.Stat(link); err == nil && os.SameFile(info, wanted) {
			return true
		}
	}
	return false
}
