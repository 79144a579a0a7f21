package mail

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"sync/atomic"

	"github.com/fairlead-io/fairlead/sdk"
)

// memoryMax is the size up to which an email is parsed in memory. Larger ones use a temporary file.
const memoryMax = 2 << 20

// bufferedMail is an email that can be read repeatedly. It is reference-counted, and the last
// Close removes its file.
type bufferedMail struct {
	at   io.ReaderAt
	size int64
	file sdk.Buffer // empty if it is in memory
	// parsed and scratch are set by split, before the email is shared.
	parsed  parseResult
	scratch scratchFile

	next int64 // offset for Read
	refs atomic.Int32
}

// storeAll reads an email to the end and closes r. It spills to a file beyond memory bytes.
func storeAll(r io.ReadCloser, memory int64) (*bufferedMail, error) {
	m, err := store(r, memory)
	if closeErr := r.Close(); err == nil && closeErr != nil {
		err = closeErr
	}
	if err != nil && m != nil {
		_ = m.Close()
	}
	if err != nil {
		return nil, err
	}
	return m, nil
}

// store reads an email to the end. On error, the caller must close a non-nil result.
func store(r io.Reader, memory int64) (*bufferedMail, error) {
	var held bytes.Buffer
	n, err := io.Copy(&held, io.LimitReader(r, memory+1))
	if err != nil {
		return nil, err
	}
	m := &bufferedMail{}
	m.refs.Store(1)
	if n <= memory {
		m.at, m.size = bytes.NewReader(bytes.Clone(held.Bytes())), n
		return m, nil
	}
	m.at = &m.file
	w := bufio.NewWriterSize(&m.file, 256<<10)
	m.size, err = io.Copy(struct{ io.Writer }{w}, io.MultiReader(&held, r)) // hide ReadFrom to force large writes
	return m, errors.Join(err, w.Flush())
}

// Read implements [io.Reader]. It supports a single pass by a single reader.
func (m *bufferedMail) Read(p []byte) (int, error) {
	if m.next >= m.size {
		return 0, io.EOF
	}
	n, err := m.at.ReadAt(p[:min(int64(len(p)), m.size-m.next)], m.next)
	m.next += int64(n)
	if n > 0 && errors.Is(err, io.EOF) {
		err = nil
	}
	return n, err
}

// hold adds a reference, unless the last one was already released.
func (m *bufferedMail) hold() bool {
	for {
		n := m.refs.Load()
		if n == 0 {
			return false
		}
		if m.refs.CompareAndSwap(n, n+1) {
			return true
		}
	}
}

// Close releases one reference.
func (m *bufferedMail) Close() error {
	if m.refs.Add(-1) > 0 {
		return nil
	}
	return errors.Join(m.file.Close(), m.scratch.Close())
}
