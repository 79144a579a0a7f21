package split

import (
	"bufio"
	"cmp"

	"github.com/fairlead-io/fairlead/sdk"
)

// parts writes one part after another. It collects the parsers' many small writes.
type parts struct {
	out    *sdk.StepOutput
	buffer *bufio.Writer
	count  int
}

func newParts(out *sdk.StepOutput) *parts { return &parts{out: out, buffer: bufio.NewWriter(nil)} }

// start starts the next part, which is a bad part unless problem is nil.
func (w *parts) start(part sdk.StepPart, problem error) {
	_ = w.buffer.Flush() // see err
	if w.count++; problem != nil {
		w.buffer.Reset(w.out.BadPart(part, problem))
	} else {
		w.buffer.Reset(w.out.Part(part))
	}
}

func (w *parts) write(b []byte) { _, _ = w.buffer.Write(b) } // see err

// err returns the first failure to write. Loops check it so that they stop early.
func (w *parts) err() error { return w.out.Err() }

// finish completes the last part, unless splitting has failed.
func (w *parts) finish(err error) error {
	if err != nil {
		return err
	}
	return cmp.Or(w.buffer.Flush(), w.err())
}
