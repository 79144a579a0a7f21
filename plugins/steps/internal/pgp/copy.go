package pgp

import (
	"bufio"
	"cmp"
	"io"
)

// copyOverlapped is like io.Copy, but stores one buffer while it decrypts the next. Hashing and
// writing the output would otherwise add about a quarter to the time.
func copyOverlapped(w io.Writer, r io.Reader) (err error) {
	pr, pw := io.Pipe()
	stored := make(chan error, 1)
	go func() {
		_, err := io.CopyBuffer(w, pr, make([]byte, bufferBytes))
		_ = pr.CloseWithError(err)
		stored <- err
	}()
	// Deferred, so that w is no longer in use even if r panics.
	defer func() {
		pw.Close()
		err = cmp.Or(<-stored, err)
	}()
	buffered := bufio.NewWriterSize(pw, bufferBytes)
	if _, err := buffered.ReadFrom(r); err != nil {
		return err
	}
	return buffered.Flush()
}
