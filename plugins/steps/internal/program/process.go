// Package program runs the programs that steps use, and leaves none of their processes behind.
package program

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"sync"

	"github.com/fairlead-io/fairlead/sdk"
)

// Options are a program's standard streams and limits.
type Options struct {
	// In is closed when the program exits, if it is an io.Closer.
	In       io.Reader
	Out, Err io.Writer
	// OutFile, if set, is the program's standard output, and Out gets nothing.
	OutFile *os.File
	// MaxMemory limits the resident size of the first process, on Linux and Windows. 0 means no limit.
	MaxMemory int64
}

// Run runs a program until it has exited and its output has ended, and then kills the processes
// that it has left behind. If ctx is done or a write fails, Run kills all of them and returns the
// cause. mark is a variable in cmd.Env that is unique to this run.
func Run(ctx context.Context, cmd *exec.Cmd, std Options, mark string) (*os.ProcessState, error) {
	// Linux sends the parent-death signal when the thread that started the process ends.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	stdin, errIn := cmd.StdinPipe()
	stdout, errOut := cmd.StdoutPipe()
	stderr, errErr := cmd.StderrPipe()
	cmd.Err = errors.Join(cmd.Err, errIn, errOut, errErr) // Start then fails, and closes the pipes
	if std.OutFile != nil {
		cmd.Stdout = std.OutFile
	}
	tree, err := startTree(cmd, mark)
	if err != nil {
		return nil, sdk.Busy(fmt.Errorf("start the program: %w; check that it runs as the service user", err))
	}
	defer tree.close()

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	killed := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(killed)
		tree.kill()
		// A descendant that has survived must not block the readers.
		stdout.Close()
		stderr.Close()
	})
	stopWatching := watchMemory(cmd.Process.Pid, std.MaxMemory, cancel)
	var feeder, readers sync.WaitGroup
	feeder.Go(func() {
		// A program need not read all of its input, and the SDK reports a failed read.
		_, _ = io.Copy(stdin, std.In)
		stdin.Close()
	})
	drain := func(w io.Writer, r io.Reader) {
		if _, err := io.Copy(w, r); err != nil {
			cancel(err)
		}
	}
	readers.Go(func() { drain(std.Out, stdout) })
	readers.Go(func() { drain(std.Err, stderr) })
	readers.Wait()
	err = cmd.Wait() // closes stdin, which stops the feeder
	stopWatching()
	if in, ok := std.In.(io.Closer); ok {
		in.Close()
	}
	feeder.Wait()
	if !stop() {
		<-killed
	}
	switch {
	case ctx.Err() != nil: // even after a successful exit: the input or output may be truncated
		return nil, context.Cause(ctx)
	case cmd.ProcessState == nil:
		return nil, sdk.Busy(fmt.Errorf("wait for the program: %w", err))
	}
	return cmd.ProcessState, nil
}
