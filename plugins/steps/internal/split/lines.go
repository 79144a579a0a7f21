package split

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"strconv"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/csvfile"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/sdk"
)

const lineBufferBytes = 16 << 10

// splitLines copies long lines in pieces, so lines may have any length.
func (p *step) splitLines(in *sdk.StepInput, w *parts) error {
	r := bufio.NewReaderSize(text.NewReader(in.Content, p.charset), lineBufferBytes)
	start, err := r.Peek(lineBufferBytes)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if !bytes.Contains(start, []byte("\n")) && bytes.Contains(bytes.TrimRight(start, "\r"), []byte("\r")) {
		r = bufio.NewReaderSize(csvfile.ReplaceCR(r), lineBufferBytes)
	}
	if err := csvfile.SkipLines(r, p.SkipLines); err != nil {
		return err
	}
	w.skip(int64(p.SkipLines))
	w.out.SetFormat(formats.UTF8("lines"))
	for number, room := p.SkipLines+1, 0; w.err() == nil; number++ {
		line, err := r.ReadSlice('\n')
		if errors.Is(err, bufio.ErrBufferFull) || !isBlank(line) {
			if room == 0 {
				w.start(sdk.StepPart{Position: "line " + strconv.Itoa(number), ContentType: "text/plain; charset=utf-8"}, nil)
				room = p.Size
			} else {
				w.addRecord()
			}
			room--
			for w.write(line); errors.Is(err, bufio.ErrBufferFull) && w.err() == nil; w.write(line) {
				line, err = r.ReadSlice('\n')
			}
		} else if len(line) > 0 {
			w.skip(1)
		}
		switch {
		case errors.Is(err, io.EOF) && w.count == 0:
			return noRecords("the file has no lines with text")
		case errors.Is(err, io.EOF):
			return nil
		case err != nil && w.err() == nil:
			return err
		}
	}
	return w.err()
}

// isBlank also accepts 0x1A, the end-of-file mark of DOS programs.
func isBlank(line []byte) bool { return len(bytes.TrimLeft(line, " \t\r\n\x1a")) == 0 }
