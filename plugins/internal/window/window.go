// Package window buffers input for streaming parsers and tracks the line and column.
package window

import (
	"bytes"
	"errors"
	"io"
	"strconv"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/sdk"
)

// The buffer starts small because most messages are small.
const initialBytes, steadyBytes = 2 << 10, 64 << 10

// Window is the part of the input that has been read but not yet consumed.
type Window struct {
	r     io.Reader
	check func([]byte) (int, error)
	buf   []byte
	// buf[start:end] has been checked and not consumed.
	start, end int
	err        error // why no input follows buf[:end]

	// line and column, from 0, are the position of buf[counted].
	counted      int
	line, column int64
}

// New returns a window over r. Input becomes visible once check accepts it: check returns the size
// of the acceptable prefix, and an error unless more input could complete the rest. A nil check
// accepts all input.
func New(r io.Reader, check func([]byte) (int, error)) *Window {
	if check == nil {
		check = func(b []byte) (int, error) { return len(b), nil }
	}
	return &Window{r: r, check: check}
}

// Of returns a window that already holds all its input.
func Of(input []byte) *Window { return &Window{buf: input, end: len(input), err: io.EOF} }

// Bytes returns the buffered input. It is valid until the next Fill.
func (w *Window) Bytes() []byte { return w.buf[w.start:w.end] }

// Discard consumes n bytes.
func (w *Window) Discard(n int) { w.start += n }

// Fill extends the window, or returns io.EOF or another error if it cannot. The window grows
// geometrically, so a parser may rescan an incomplete token after each call. The caller must limit
// how much input it leaves unconsumed.
func (w *Window) Fill() error {
	if w.err != nil {
		return w.err
	}
	w.makeRoom()
	var readErr error
	for len(w.buf) < cap(w.buf) && readErr == nil {
		var n int
		n, readErr = w.r.Read(w.buf[len(w.buf):cap(w.buf)])
		w.buf = w.buf[:len(w.buf)+n]
	}
	n, err := w.check(w.buf[w.end:])
	w.end += n
	if err == nil && errors.Is(readErr, io.EOF) && w.end < len(w.buf) {
		err = errors.New("the input ends inside a character; the file may be truncated or not UTF-8")
	}
	if w.err = readErr; err != nil {
		w.err = w.At(w.end-w.start, err)
	}
	if n == 0 {
		return w.err
	}
	return nil
}

func (w *Window) makeRoom() {
	w.count(w.start)
	rest, buf := w.buf[w.start:], w.buf[:0]
	if cap(buf) < steadyBytes || len(rest) > cap(buf)/2 {
		buf = make([]byte, 0, max(initialBytes, 2*cap(buf)))
	}
	w.buf = append(buf, rest...)
	w.start, w.end, w.counted = 0, w.end-w.start, 0
}

// count advances the position to buf[to].
func (w *Window) count(to int) {
	w.line, w.column = advance(w.line, w.column, w.buf[w.counted:to])
	w.counted = to
}

func advance(line, column int64, b []byte) (int64, int64) {
	if n := bytes.Count(b, []byte("\n")); n > 0 {
		line, column, b = line+int64(n), 0, b[bytes.LastIndexByte(b, '\n')+1:]
	}
	for _, c := range b {
		if utf8.RuneStart(c) {
			column++
		}
	}
	return line, column
}

// Position returns the position of Bytes()[offset], such as "line 3, column 5".
func (w *Window) Position(offset int) string {
	w.count(w.start)
	line, column := advance(w.line, w.column, w.buf[w.start:w.start+offset])
	return "line " + strconv.FormatInt(line+1, 10) + ", column " + strconv.FormatInt(column+1, 10)
}

// At adds the position of Bytes()[offset] to err.
func (w *Window) At(offset int, err error) error { return sdk.At(w.Position(offset), err) }
