package xmlsteps

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/internal/lib/rmtree"
	"github.com/fairlead-io/fairlead/internal/steps/xmlengine"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/program"
)

// A frame is its kind, its payload's size as 32 bits in little-endian order, and the payload. The
// other side is the class Server in BizTalkMap.cs.
const (
	requestLoad      = 'L'
	requestBind      = 'B'
	requestTransform = 'T'

	frameOutput = 'O' // a piece of the result
	frameRetire = 'R' // the runner must not get another message

	// One of these ends each call.
	replyDone        = 'D'
	replyFailed      = 'F'
	replyUnavailable = 'U'

	maxFrameBytes = 64 << 10 // from the runner
)

// appendStrings encodes strings for .NET's BinaryReader.
func appendStrings(b []byte, all ...string) []byte {
	for _, s := range all {
		b = append(binary.AppendUvarint(b, uint64(len(s))), s...)
	}
	return b
}

type reply struct {
	kind byte
	text string
}

var (
	errRunnerExited  = errors.New("the .NET runner exited")
	errMonoAssertion = fmt.Errorf("%w with an internal error in Mono", errRunnerExited)
)

// runner is a .NET process that transforms one message at a time.
type runner struct {
	requests        io.Writer
	replies         *bufio.Reader
	kill            func()
	exited          chan struct{}
	reused, retired bool
}

func startRunner(ctx context.Context, maxMemory int64, interpret bool) (*runner, error) {
	image, err := runnerImage(ctx)
	if err != nil {
		return nil, err
	}
	dir, path, err := privateFile(runnerProgram, image)
	if err != nil {
		return nil, err
	}
	args := append(xmlengine.DotNetCommand(path), "--serve")
	if interpret {
		args = slices.Insert(args, 1, "--interpreter")
	}
	stdin, requests := io.Pipe()
	replies, stdout := io.Pipe()
	alive, cancel := context.WithCancel(context.Background())
	r := &runner{requests: requests, replies: bufio.NewReader(replies), exited: make(chan struct{})}
	r.kill = func() {
		cancel()
		stdin.Close()
		replies.Close()
	}
	go func() {
		defer close(r.exited)
		var diagnostics head
		exit, err := run(alive, dir, args, program.Options{In: stdin, Out: stdout, Err: &diagnostics, MaxMemory: maxMemory})
		_ = stdout.CloseWithError(cmp.Or(err, exitError(exit, diagnostics)))
		_ = rmtree.Remove(dir) // the node removes the rest when the plugin ends
	}()
	return r, nil
}

func exitError(exit *os.ProcessState, diagnostics head) error {
	return fmt.Errorf("%w %v", errRunnerExited, explain(nil, fmt.Sprintf("(%v)", exit), string(diagnostics)))
}

func (r *runner) stop() {
	r.kill()
	<-r.exited
}

// call sends a request and copies its output. After an error, the runner is stopped.
func (r *runner) call(ctx context.Context, kind byte, payload io.Reader, size int64, out io.Writer) (reply, error) {
	keepAlive := context.AfterFunc(ctx, r.kill)
	var sender sync.WaitGroup
	sender.Go(func() { // a runner that crashes may write without reading
		header := binary.LittleEndian.AppendUint32([]byte{kind}, uint32(size))
		if _, err := io.Copy(r.requests, io.MultiReader(bytes.NewReader(header), payload)); err != nil && !errors.Is(err, io.ErrClosedPipe) {
			r.kill()
		}
	})
	result, err := r.receive(out)
	if errors.Is(err, io.ErrClosedPipe) {
		err = program.SpoolError(errors.New("the message could not be read"))
	}
	if err != nil {
		r.kill()
	}
	if sender.Wait(); !keepAlive() {
		err = context.Cause(ctx)
	}
	if err != nil {
		r.stop()
	}
	return result, err
}

func (r *runner) receive(out io.Writer) (reply, error) {
	for {
		var header [5]byte
		if _, err := io.ReadFull(r.replies, header[:]); err != nil {
			return reply{}, err
		}
		kind, size := header[0], binary.LittleEndian.Uint32(header[1:])
		if bytes.HasPrefix([]byte("* Assertion"), header[:]) {
			return reply{}, errMonoAssertion
		}
		if size > maxFrameBytes { // Mono reports a crash on standard output
			return reply{}, fmt.Errorf("%w with a fatal error; check the map for endless recursion", errRunnerExited)
		}
		payload := make([]byte, size)
		if _, err := io.ReadFull(r.replies, payload); err != nil {
			return reply{}, err
		}
		switch kind {
		case frameOutput:
			if _, err := out.Write(payload); err != nil {
				return reply{}, err
			}
		case frameRetire:
			r.retired = true
		case replyDone, replyFailed, replyUnavailable:
			return reply{kind, string(payload)}, nil
		default:
			return reply{}, fmt.Errorf("%w after an invalid reply", errRunnerExited)
		}
	}
}
