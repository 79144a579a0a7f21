package files

import (
	"errors"
	"io"
	"sync"
)

// Piped adapts a client that uploads from an io.Reader, as HTTP and FTP clients do, for use in
// Create or Append. send receives a reader of everything written to the result. Piped returns
// when the client starts reading, or with the error that prevented it.
func Piped(send func(content io.Reader) error) (io.WriteCloser, error) {
	reader, writer := io.Pipe()
	begun := make(chan struct{})
	p := &piped{PipeWriter: writer, ended: make(chan struct{})}
	go func() { // exits by Close at the latest
		defer close(p.ended)
		p.err = send(&notifyingReader{reader, sync.OnceFunc(func() { close(begun) })})
		_ = reader.CloseWithError(errNotRead) // unblocks writers; never fails
	}()
	select {
	case <-begun:
	case <-p.ended:
		if p.err != nil {
			return nil, p.err
		}
	}
	return p, nil
}

var errNotRead = errors.New("the upload ended before all content was read")

type piped struct {
	*io.PipeWriter
	ended chan struct{}
	err   error // set when ended is closed
}

// Close implements [io.Closer]. It returns the result of the upload.
func (p *piped) Close() error {
	_ = p.PipeWriter.Close() // never fails
	<-p.ended
	return p.err
}

// Write implements [io.Writer]. If the upload has ended, it returns the client's more specific
// error.
func (p *piped) Write(b []byte) (int, error) {
	n, err := p.PipeWriter.Write(b)
	if errors.Is(err, errNotRead) {
		if <-p.ended; p.err != nil {
			err = p.err
		}
	}
	return n, err
}

// notifyingReader calls begun before each read.
type notifyingReader struct {
	io.Reader
	begun func()
}

// Read implements [io.Reader].
func (n *notifyingReader) Read(p []byte) (int, error) {
	n.begun()
	return n.Reader.Read(p)
}
