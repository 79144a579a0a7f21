package main

import (
	"encoding/binary"
	"maps"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// maxWatches and maxRenames limit the directories and files tracked per process. Untracked files get the full wait.
const (
	maxWatches = 4096
	maxRenames = 100_000
)

// renames serves all locations of the process, because a user may have only 128 inotify instances.
var renames renameWatcher

// renameWatcher knows which files were renamed to a name that nothing is writing to. The
// kernel reports that through inotify(7). Timestamps cannot show it, because chmod leaves the same trace.
type renameWatcher struct {
	mu       sync.Mutex
	fd       int
	watches  map[string]int32 // by directory; nil until fd is open
	arrivals map[watchedName]arrival
	pruned   time.Time
}

type watchedName struct {
	watch int32
	name  string
}

type arrival struct {
	noticed time.Time
	written bool
}

func (a arrival) isBeingWritten(now time.Time) bool {
	return a.written && now.Sub(a.noticed) < defaultWritePause
}

// watch follows the renames into a directory from now on. If it cannot, the files wait longer.
func (w *renameWatcher) watch(dir string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.watches == nil {
		fd, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
		if err != nil {
			return
		}
		w.fd, w.watches, w.arrivals = fd, map[string]int32{}, map[watchedName]arrival{}
	}
	delete(w.watches, dir) // the path may lead to another directory by now
	if len(w.watches) >= maxWatches {
		return
	}
	const events = unix.IN_MOVED_TO | unix.IN_CREATE | unix.IN_MODIFY
	if watch, err := unix.InotifyAddWatch(w.fd, dir, events); err == nil {
		w.watches[dir] = int32(watch)
	}
}

// has reports whether a file had been renamed into place by the last update.
func (w *renameWatcher) has(path string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	file, known := w.arrivals[watchedName{w.watches[filepath.Dir(path)], filepath.Base(path)}]
	return known && !file.written
}

// update reads the queued events, without waiting.
func (w *renameWatcher) update() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.watches == nil {
		return
	}
	events := make([]byte, 4096)
	for range maxRenames { // busy writers could keep the queue filled
		n, err := unix.Read(w.fd, events)
		if err != nil {
			return
		}
		w.applyLocked(events[:n])
	}
	clear(w.arrivals)
}

func (w *renameWatcher) applyLocked(events []byte) {
	now := time.Now()
	for len(events) > 0 {
		var event unix.InotifyEvent
		header, _ := binary.Decode(events, binary.NativeEndian, &event) // the kernel returns whole events
		end := header + int(event.Len)
		file := watchedName{event.Wd, unix.ByteSliceToString(events[header:end])}
		events = events[end:]
		switch {
		case event.Mask&unix.IN_Q_OVERFLOW != 0: // a write may have been missed
			clear(w.arrivals)
		case event.Mask&unix.IN_IGNORED != 0: // the directory was deleted or unmounted
			maps.DeleteFunc(w.watches, func(_ string, watch int32) bool { return watch == event.Wd })
		case event.Mask&unix.IN_MOVED_TO == 0:
			w.noteLocked(file, arrival{now, true})
		case !w.arrivals[file].isBeingWritten(now): // sed -i renames a copy to the name that a script is writing
			w.noteLocked(file, arrival{now, false})
		}
	}
}

func (w *renameWatcher) noteLocked(file watchedName, a arrival) {
	if a.noticed.Sub(w.pruned) > defaultWritePause { // older files have passed the wait anyway
		maps.DeleteFunc(w.arrivals, func(_ watchedName, old arrival) bool { return old.noticed.Before(w.pruned) })
		w.pruned = a.noticed
	}
	if len(w.arrivals) >= maxRenames {
		clear(w.arrivals)
	}
	w.arrivals[file] = a
}
