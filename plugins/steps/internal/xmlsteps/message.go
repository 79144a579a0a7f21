package xmlsteps

import (
	"bufio"
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/memory"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/program"
	"github.com/fairlead-io/fairlead/sdk"
)

// message is a well-formed document in the spool. It is UTF-8 and has no DOCTYPE, so an engine has no
// entity to resolve. Its line numbers are those of the original.
type message struct {
	file *os.File
	size int64
	root xml.Name
	// request is set if the message is a response, and the stylesheet reads its request.
	request *message
}

func (m *message) reader() io.Reader { return io.NewSectionReader(m.file, 0, m.size) }

// tempFile creates a file that the SDK removes. The caller closes it.
func tempFile(out *sdk.StepOutput) (*os.File, error) {
	dir, err := out.TempDir()
	if err != nil {
		return nil, err
	}
	f, err := os.CreateTemp(dir, "")
	if err != nil {
		return nil, program.SpoolError(err)
	}
	return f, nil
}

// withMessage prepares the input, and calls use within the memory budget.
func withMessage(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput, input formats.Input, maxMemory int64, use func(*message) error) error {
	return withCopy(in, out, input, maxMemory, func(m *message) error { return m.hold(ctx, maxMemory, use) })
}

// hold calls use once the memory budget has room for the message and its request.
func (m *message) hold(ctx context.Context, maxMemory int64, use func(*message) error) error {
	return memory.Hold(ctx, min(m.totalSize()*memory.TreeFactor, maxMemory), func() error { return use(m) })
}

// withCopy is withMessage without the memory reservation, so calls can be nested.
func withCopy(in *sdk.StepInput, out *sdk.StepOutput, input formats.Input, maxMemory int64, use func(*message) error) error {
	scanner, err := input.ScanXML(in, nil)
	if err != nil {
		return err
	}
	m := &message{}
	if m.file, err = tempFile(out); err != nil {
		return err
	}
	defer m.file.Close()
	if err := m.copy(bufio.NewWriter(program.LimitWriter(m.file, maxMemory, program.ErrMemory)), scanner); err != nil {
		return err
	}
	return use(m)
}

func currentLine(scanner *xmlscan.Scanner) (line int) {
	_, _ = fmt.Sscanf(scanner.Position(), "line %d", &line)
	return line
}

func (m *message) copy(w *bufio.Writer, scanner *xmlscan.Scanner) error {
	line := 1
	for {
		t, err := scanner.Next()
		if errors.Is(err, io.EOF) {
			return w.Flush()
		} else if err != nil {
			return err
		}
		if m.root.Local == "" {
			for start := currentLine(scanner); line < start; line++ {
				_ = w.WriteByte('\n') // the next Write returns the error
				m.size++
			}
			if line += bytes.Count(t.Raw, []byte("\n")); t.Kind == xmlscan.Start {
				m.root = xml.Name{Space: t.Name.Space, Local: string(t.Name.Local)}
			}
		}
		if _, err := w.Write(t.Raw); err != nil {
			return err
		}
		m.size += int64(len(t.Raw))
	}
}
