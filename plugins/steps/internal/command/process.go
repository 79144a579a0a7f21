package command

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

// streams are a program's standard input, output and error.
type streams struct {
	in       io.Reader
	out, err io.Writer
}

// run runs a program until it has exited and its output has ended, and then kills the processes
// that it has left behind. If ctx is done or a write fails, run kills all of them and returns the
// cause. mark is a variable in cmd.Env that is unique to this run.
func run(ctx context.Context, cmd *exec.Cmd, std streams, mark string) (*os.ProcessState, error) {
	// Linux sends the parent-death signal when the thread that started the process ends.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	stdin, errIn := cmd.StdinPipe()
	stdout, errOut := cmd.StdoutPipe()
	stderr, errErr := cmd.StderrPipe()
	cmd.Err = errors.Join(cmd.Err, errIn, errOut, errErr) // Start then fails, and closes the pipes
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
	var feeder, readers sync.WaitGroup
	feeder.Go(func() {
		// A program need not read all of its input, and the SDK reports a failed read.
		_, _ = io.Copy(stdin, std.in)
		stdin.Close()
	})
	drain := func(w io.Writer, r io.Reader) {
		if _, err := io.Copy(w, r); err != nil {
			cancel(err)
		}
	}
	readers.Go(func() { drain(std.out, stdout) })
	readers.Go(func() { drain(std.err, stderr) })
	readers.Wait()
	err = cmd.Wait() // closes stdin, which stops the feeder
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
