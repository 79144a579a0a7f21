//go:build unix

package adaptertest

import (
	"errors"
	"os"
	"sync"
	"syscall"
	"time"
)

// slowFile is a named pipe that supplies content at a pace that the check controls. After the
// first read it is replaced with a regular file, for adapters that read their content twice.
type slowFile struct {
	path    string
	content []byte
	// halfCh receives a value when half of the content has been written. Sending on resumeCh
	// releases the rest.
	halfCh, resumeCh chan struct{}
	done             chan struct{}
	once             sync.Once
	fed              sync.WaitGroup
}

// newSlowFile creates the pipe. content must be more than twice the pipe's capacity.
func newSlowFile(path string, content []byte) (*slowFile, error) {
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		return nil, err
	}
	f := &slowFile{path: path, content: content, halfCh: make(chan struct{}), resumeCh: make(chan struct{}), done: make(chan struct{})}
	f.fed.Go(f.feed)
	return f, nil
}

// close stops writing. A remaining reader gets EOF.
func (f *slowFile) close() {
	f.once.Do(func() { close(f.done) })
	f.fed.Wait()
	_ = os.Remove(f.path)
}

func (f *slowFile) feed() {
	pipe := f.open()
	if pipe == nil {
		return
	}
	defer pipe.Close()
	written := make(chan struct{})
	defer close(written)
	go func() { // exits when feed returns
		select {
		case <-f.done:
			_ = pipe.SetWriteDeadline(time.Unix(1, 0))
		case <-written:
		}
	}()
	half := len(f.content) / 2
	_, err := pipe.Write(f.content[:half])
	if err == nil && f.pause() {
		_, _ = pipe.Write(f.content[half:]) // the reader may have exited
	}
	// Replace the pipe before closing it, or a second reader would block waiting for a writer.
	whole := f.path + ".whole"
	if os.WriteFile(whole, f.content, 0o600) == nil {
		_ = os.Rename(whole, f.path)
	}
}

// pause waits until the check releases the rest of the content. It returns false if the file is
// closed first.
func (f *slowFile) pause() bool {
	select {
	case f.halfCh <- struct{}{}:
	case <-f.done:
		return false
	}
	select {
	case <-f.resumeCh:
		return true
	case <-f.done:
		return false
	}
}

// open waits for a reader.
func (f *slowFile) open() *os.File {
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for {
		pipe, err := os.OpenFile(f.path, os.O_WRONLY|syscall.O_NONBLOCK, 0)
		if err == nil {
			return pipe
		}
		if !errors.Is(err, syscall.ENXIO) {
			return nil
		}
		select {
		case <-f.done:
			return nil
		case <-tick.C:
		}
	}
}
