package sdk

import (
	"bufio"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// contentWriter collects a step's output: in memory while it is small, and then in a spool file.
type contentWriter struct {
	out    *StepOutput
	inline []byte
	size   int64
	closed bool

	file     *os.File
	buffered *bufio.Writer
	sum      hash.Hash
}

const spoolBufferBytes = 128 << 10

func (w *contentWriter) Write(b []byte) (int, error) {
	o := w.out
	if w.closed {
		o.fail(errors.New("the step wrote to a part after it had started the next one"))
	}
	if o.err == nil {
		o.err = o.call.charge(len(b))
	}
	if o.err != nil {
		return 0, o.err
	}
	w.size += int64(len(b))
	if w.size <= o.call.request.GetInlineMax() {
		w.inline = append(w.inline, b...)
		return len(b), nil
	}
	if err := w.spool(b); err != nil {
		o.fail(Busy(fmt.Errorf("write to the spool: %w", err)))
		return 0, o.err
	}
	return len(b), nil
}

func (w *contentWriter) spool(b []byte) (err error) {
	if w.file == nil {
		dir := w.out.call.request.GetSpoolDir()
		if err = os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		if w.file, err = os.CreateTemp(dir, "step-"); err != nil {
			return err
		}
		w.sum = sha256.New()
		w.buffered = bufio.NewWriterSize(io.MultiWriter(w.file, w.sum), spoolBufferBytes)
		if _, err = w.buffered.Write(w.inline); err != nil {
			return err
		}
		w.inline = nil
	}
	_, err = w.buffered.Write(b)
	return err
}

// complete adds the content, its size and its checksum to part.
func (w *contentWriter) complete(part *adapterpb.Part) {
	w.closed = true
	part.Size = w.size
	if w.file == nil {
		sum := sha256.Sum256(w.inline)
		part.Sha256 = sum[:]
		part.Content = &adapterpb.Part_Inline{Inline: w.inline}
		return
	}
	if err := errors.Join(w.buffered.Flush(), w.file.Close()); err != nil {
		w.out.fail(Busy(fmt.Errorf("write to the spool: %w", err)))
	}
	part.Sha256 = w.sum.Sum(nil)
	part.Content = &adapterpb.Part_Spooled{Spooled: w.file.Name()}
}

// discard removes unfinished content. w may be nil.
func (w *contentWriter) discard() {
	if w == nil {
		return
	}
	w.out.call.written -= w.size
	w.closed = true
	w.size = 0
	if w.file != nil {
		w.file.Close()
		_ = os.Remove(w.file.Name()) // the runtime removes the whole directory later
	}
}
