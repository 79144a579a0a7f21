package xmlsteps

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/steps/stylesheet"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/program"
	"github.com/fairlead-io/fairlead/sdk"
)

// run runs an engine in dir, which is also its temporary directory.
func run(ctx context.Context, dir string, args []string, o program.Options) (*os.ProcessState, error) {
	cmd, mark := exec.Command(args[0], args[1:]...), "FAIRLEAD_ENGINE="+rand.Text()
	cmd.Dir = dir
	cmd.Env = append(program.Environment(dir), mark, "XML_CATALOG_FILES=", "MONO_DISABLE_SHARED_AREA=1", "MONO_DEBUG=no-gdb-backtrace")
	return program.Run(ctx, cmd, o, mark)
}

// tool is xsltproc or xmllint with its files.
type tool struct {
	args      []string
	bundle    stylesheet.Bundle
	dir       program.WorkDir
	maxMemory int64
	// brokenCodes are the exit codes for files that do not compile, and messageCodes for a bad message.
	brokenCodes, messageCodes []int
	// failure introduces the reason for a bad message.
	failure string
	workers program.Pool[*worker]
}

func newTool(bundle stylesheet.Bundle, maxMemory int64, args ...string) *tool {
	t := &tool{args: args, bundle: bundle, maxMemory: maxMemory, dir: program.WorkDir{Files: map[string][]byte{}}}
	t.workers.IdleTimeout, t.workers.Stop = workerIdleTimeout, func(w *worker) { w.stop() }
	for _, f := range bundle {
		t.dir.Files[f.Name] = f.Text
	}
	return t
}

func (t *tool) close() error {
	t.workers.Close()
	return t.dir.Close()
}

// toleratedError matches compile errors that do not stop a tool. xsltproc skips unknown instructions.
var toleratedError = regexp.MustCompile(`failed to compile|unknown xsl:|ignoring (misplaced|unknown)`)

// compile runs the tool without input, which it reads only after it has compiled the files.
func (t *tool) compile(ctx context.Context) error {
	return compileOnce(ctx, []any{t.args, t.dir.Files}, func() error {
		exit, reason, err := t.run(ctx, t.args, strings.NewReader(""), io.Discard, io.Discard)
		switch {
		case err != nil || slices.Contains(t.messageCodes, exit.ExitCode()) && !toleratedError.MatchString(reason):
			return err
		case slices.Contains(t.brokenCodes, exit.ExitCode()), slices.Contains(t.messageCodes, exit.ExitCode()):
			reason, _, _ = strings.Cut(reason, "\nWXS schema") // the rest is about the empty input
			reason, _, _ = strings.Cut(reason, "\n-:1:")
			return compileError{explain(t.bundle, t.bundle[0].Path+" does not compile", reason)}
		}
		return t.cannotRun(exit, reason)
	})
}

func (t *tool) cannotRun(exit *os.ProcessState, reason string) error {
	return sdk.Busy(explain(t.bundle, fmt.Sprintf("%s cannot run (%v)", t.args[0], exit), reason))
}

// hugeBytes is just below libxml2's limit on a text node. Old versions of xsltproc lack the option that lifts it.
const hugeBytes = 9 << 20

// rejection is a tool's error about a message.
type rejection struct {
	error
	diagnostics string
}

// processWithLog runs a process for one message, and copies all diagnostics to log.
func (t *tool) processWithLog(ctx context.Context, m *message, out, log io.Writer, options ...string) error {
	if m.totalSize() > hugeBytes {
		options = append(options, "--huge")
	}
	exit, reason, err := t.run(ctx, slices.Concat(t.args[:1], options, t.args[1:]), m.reader(), out, log)
	switch {
	case errors.Is(context.Cause(ctx), errManyErrors):
		return rejection{explain(t.bundle, t.failure, reason), reason}
	case err != nil || exit.Success():
		return err
	case !exit.Exited() || uint32(exit.ExitCode()) > 255: // Windows reports a crash as a large code
		return fmt.Errorf("%w (%v)", errCrashed, exit)
	case slices.Contains(t.messageCodes, exit.ExitCode()):
		return rejection{explain(t.bundle, t.failure, reason), reason}
	}
	return t.cannotRun(exit, reason)
}

func (t *tool) run(ctx context.Context, args []string, in io.Reader, out, log io.Writer) (_ *os.ProcessState, reason string, _ error) {
	dir, err := t.dir.Ensure()
	if err != nil {
		return nil, "", sdk.Busy(err)
	}
	var diagnostics head
	exit, err := run(ctx, dir, args, program.Options{In: in, Out: out, Err: io.MultiWriter(&diagnostics, log), MaxMemory: t.maxMemory})
	return exit, string(diagnostics), err
}

// head keeps the start of an engine's diagnostics, because the first error explains the others.
type head []byte

func (h *head) Write(b []byte) (int, error) {
	*h = append(*h, b[:min(len(b), 256<<10-len(*h))]...)
	return len(b), nil
}

var (
	inputLine = regexp.MustCompile(`(?m)^-:(\d+):`)
	noise     = regexp.MustCompile(`(?m)^(- fails to validate|no result for -|.*Schemas parser warning.*)\r?$|(element \S+ )?Schemas (validity|parser) error : `)
)

// explain returns an error with a summary and the start of an engine's diagnostics, on one line.
func explain(bundle stylesheet.Bundle, summary, diagnostics string) error {
	text := bundle.Explain(inputLine.ReplaceAllString(noise.ReplaceAllString(diagnostics, ""), "line $1:"))
	if limit := program.TailBytes - len("..."); len(text) > limit {
		text = text[:strings.LastIndexAny(text[:limit], " \n")+1] + "..." // half of a secret would not be masked
	}
	var line program.Tail
	_, _ = io.WriteString(&line, text)
	return line.Explain(summary)
}
