//go:build linux

package regression

import (
	"encoding/binary"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// arrivals records the order in which files appear in directories. Timestamps cannot show it: they
// are too coarse, and a file is written before it gets its name.
type arrivals struct {
	inotify int
	dirs    map[uint32]string // by watch descriptor
	// names lists the files of each directory in order.
	names map[string][]string
}

func newArrivals(t *testing.T) *arrivals {
	t.Helper()
	fd, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
	must(t, err)
	t.Cleanup(func() { unix.Close(fd) })
	return &arrivals{inotify: fd, dirs: map[uint32]string{}, names: map[string][]string{}}
}

func (a *arrivals) watch(t *testing.T, dirs []string) {
	t.Helper()
	for _, dir := range dirs {
		descriptor, err := unix.InotifyAddWatch(a.inotify, dir, unix.IN_CREATE|unix.IN_MOVED_TO)
		must(t, err)
		a.dirs[uint32(descriptor)] = dir
	}
}

// update reads the events that the kernel has queued.
func (a *arrivals) update() error {
	var buffer [4096]byte
	for {
		n, err := unix.Read(a.inotify, buffer[:])
		if errors.Is(err, unix.EAGAIN) {
			return nil
		}
		if err != nil {
			return err
		}
		// An event is a watch descriptor, a mask, a cookie, the length of the name, and the padded name.
		for events := buffer[:n]; len(events) > 0; {
			dir := a.dirs[binary.NativeEndian.Uint32(events)]
			end := unix.SizeofInotifyEvent + binary.NativeEndian.Uint32(events[12:])
			name := strings.TrimRight(string(events[unix.SizeofInotifyEvent:end]), "\x00")
			if !strings.HasPrefix(name, ".") { // a temporary file
				a.names[dir] = append(a.names[dir], name)
			}
			events = events[end:]
		}
	}
}

// position returns 1 for the first file of its directory, and 0 if the file was not seen to arrive.
// It reads the events first, because the file may have arrived only a moment ago.
func (a *arrivals) position(file string) (int, error) {
	err := a.update()
	return slices.Index(a.names[filepath.Dir(file)], filepath.Base(file)) + 1, err
}
