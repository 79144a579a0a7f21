package sdk

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/lib/rmtree"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// A response is sent once it has responseBytes of results, or after an input if the previous
	// response is older than responseEvery. Without responses, the runtime assumes that the step hangs.
	responseBytes = 256 << 10
	responseEvery = time.Second
	// stepWorkers is the number of goroutines that are reused for calls. It does not limit
	// concurrency: gRPC starts a new goroutine if all of them are busy.
	stepWorkers = 64
)

// stepServer implements the Steps gRPC service.
type stepServer struct {
	adapterpb.UnimplementedStepsServer
	types []StepType
	log   *slog.Logger

	mu   sync.Mutex
	open map[string]Step
}

func newStepServer(types []StepType, log *slog.Logger) *stepServer {
	return &stepServer{types: types, log: cmp.Or(log, slog.Default()), open: map[string]Step{}}
}

// streamWorkers makes a plugin with steps reuse goroutines. Each message is a call of its own, and
// a new goroutine would have to grow its stack several times.
func (s *stepServer) streamWorkers() grpc.ServerOption {
	if len(s.types) == 0 {
		return grpc.EmptyServerOption{}
	}
	return grpc.NumStreamWorkers(stepWorkers)
}

func (s *stepServer) typeOf(name string) (StepType, error) {
	i := slices.IndexFunc(s.types, func(t StepType) bool { return t.info.Name == name })
	if i < 0 {
		return StepType{}, status.Errorf(codes.NotFound, "this plugin has no step %q", name)
	}
	return s.types[i], nil
}

func (s *stepServer) opened(id string) Step {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.open[id]
}

// recoverPanic turns a panic into an error, so that one message cannot stop the others.
func (s *stepServer) recoverPanic(f func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			s.log.Error("step panicked", "panic", fmt.Sprint(p), "stack", string(debug.Stack()))
			err = fmt.Errorf("the step panicked: %v", p)
		}
	}()
	return f()
}

// CheckStep validates a step's properties.
func (s *stepServer) CheckStep(_ context.Context, c *adapterpb.StepConfig) (*adapterpb.CheckResponse, error) {
	t, err := s.typeOf(c.GetStep())
	if err != nil {
		return nil, err
	}
	err = s.recoverPanic(func() error { return t.check(c.GetProperties(), c.GetFiles()) })
	return &adapterpb.CheckResponse{Problems: problems(c.GetProperties(), err)}, nil
}

// OpenStep opens a step unless it is open, and returns its warnings.
func (s *stepServer) OpenStep(ctx context.Context, c *adapterpb.StepConfig) (*adapterpb.StepState, error) {
	t, err := s.typeOf(c.GetStep())
	if err != nil {
		return nil, err
	}
	state := &adapterpb.StepState{}
	state.Error = wireError(s.recoverPanic(func() error {
		step, err := s.ensureOpen(ctx, t, c)
		if w, ok := step.(StepWarner); ok {
			for _, text := range w.Warnings(time.Now()) {
				state.Warnings = append(state.Warnings, escapeInvalid(text))
			}
		}
		return err
	}))
	return state, nil
}

func (s *stepServer) ensureOpen(ctx context.Context, t StepType, c *adapterpb.StepConfig) (Step, error) {
	if step := s.opened(c.GetId()); step != nil {
		return step, nil
	}
	step, err := t.open(ctx, c.GetProperties(), StepEnv{
		Endpoint: c.GetEndpoint(), Files: c.GetFiles(), CommandDir: c.GetCommandDir(),
		Log: s.log.With("endpoint", c.GetEndpoint(), "step", c.GetStep()),
	})
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	first := s.open[c.GetId()]
	if first == nil {
		s.open[c.GetId()] = step
	}
	s.mu.Unlock()
	if first != nil { // a concurrent call was faster
		s.closeStep(step)
		return first, nil
	}
	return step, nil
}

// CloseStep closes a step.
func (s *stepServer) CloseStep(_ context.Context, r *adapterpb.CloseStepRequest) (*adapterpb.CloseStepResponse, error) {
	s.mu.Lock()
	step := s.open[r.GetId()]
	delete(s.open, r.GetId())
	s.mu.Unlock()
	s.closeStep(step)
	return &adapterpb.CloseStepResponse{}, nil
}

func (s *stepServer) closeStep(step Step) {
	if c, ok := step.(io.Closer); ok {
		if err := s.recoverPanic(c.Close); err != nil {
			s.log.Warn("cannot close step", "error", err)
		}
	}
}

// Process runs a step on each input.
func (s *stepServer) Process(r *adapterpb.ProcessRequest, stream grpc.ServerStreamingServer[adapterpb.ProcessResponse]) error {
	step := s.opened(r.GetId())
	if step == nil {
		return status.Errorf(codes.FailedPrecondition, "step %q is not open", r.GetId())
	}
	call := &stepCall{request: r, stream: stream, sentAt: time.Now()}
	var batch []Step // for the current input and those after it
	for i, input := range r.GetInputs() {
		if len(input.GetParts()) != 1 {
			return status.Errorf(codes.InvalidArgument, "an input has %d parts, want 1", len(input.GetParts()))
		}
		if len(batch) == 0 {
			batch = s.nextBatch(step, call, r.GetInputs()[i:])
		}
		err := s.processInput(batch[0], call, input)
		batch = batch[1:]
		if canceled := stream.Context().Err(); canceled != nil {
			return canceled // err is not the message's fault
		}
		if err != nil {
			err = call.send(failureResult(err))
		}
		if err == nil && time.Since(call.sentAt) > responseEvery {
			err = call.flush()
		}
		if err != nil {
			return err
		}
	}
	return call.flush()
}

func (s *stepServer) processInput(step Step, call *stepCall, input *adapterpb.Message) error {
	timeout := time.Duration(call.request.GetTimeoutMs()) * time.Millisecond
	ctx, cancel := context.WithTimeout(call.stream.Context(), timeout)
	defer cancel()
	call.ctx = ctx
	body := input.GetParts()[0]
	content, err := openInput(ctx, body)
	if err != nil {
		return err
	}
	in := newStepInput(input, content)
	out := &StepOutput{call: call}
	err = s.recoverPanic(func() error { return processWithRequest(ctx, step, in, out) })
	if out.tempDir != "" {
		_ = rmtree.Remove(out.tempDir) // the runtime removes the whole directory later
	}
	if unread := content.close(); unread != nil {
		out.err = unread
	}
	// A timeout fails the message even if the step reports success, because the step may have
	// mistaken a canceled read for the end of the input.
	if ctx.Err() != nil && !IsBusy(cmp.Or(out.err, err)) {
		out.err = fmt.Errorf("timed out after %v; raise the step's timeout if the message is just large", timeout)
	}
	return out.finish(err)
}

func newStepInput(input *adapterpb.Message, content io.ReaderAt) *StepInput {
	body := input.GetParts()[0]
	return &StepInput{
		ID: input.GetId(), Name: itemcontext.FileName(input.GetContext(), body.GetName()), ContentType: body.GetContentType(),
		Context: input.GetContext(), Format: formatFromWire(body.GetFormat()), Content: io.NewSectionReader(content, 0, body.GetSize()),
	}
}

func failureResult(err error) *adapterpb.StepResult {
	r := &adapterpb.StepResult{Kind: adapterpb.StepResult_FAILED}
	if IsBusy(err) || IsDisconnected(err) {
		r.Kind = adapterpb.StepResult_RETRY
	}
	r.Position, r.Reason = splitPosition(err)
	return r
}

// stepCall is one Process call. It batches results and enforces the output limit.
type stepCall struct {
	request *adapterpb.ProcessRequest
	stream  grpc.ServerStreamingServer[adapterpb.ProcessResponse]
	ctx     context.Context // of the current input
	written int64

	results []*adapterpb.StepResult
	bytes   int
	sentAt  time.Time
}

// charge accounts for n more bytes of output.
func (c *stepCall) charge(n int) error {
	if err := c.ctx.Err(); err != nil {
		return err
	}
	if c.written+int64(n) > c.request.GetMaxBytes() {
		return fmt.Errorf("the output does not fit in the node's spool (%d bytes)", c.request.GetMaxBytes())
	}
	c.written += int64(n)
	return nil
}

func (c *stepCall) send(r *adapterpb.StepResult) error {
	c.results = append(c.results, r)
	c.bytes += r.SizeVT()
	if c.bytes < responseBytes {
		return nil
	}
	return c.flush()
}

func (c *stepCall) flush() error {
	if len(c.results) == 0 {
		return nil
	}
	response := &adapterpb.ProcessResponse{Results: c.results}
	c.results = nil
	c.bytes = 0
	c.sentAt = time.Now()
	return c.stream.Send(response)
}

// processWithRequest runs a step. For a response step, it opens the request first.
func processWithRequest(ctx context.Context, step Step, in *StepInput, out *StepOutput) error {
	if body := out.call.request.GetRequest(); body != nil {
		content, err := openInput(ctx, body)
		if err != nil {
			return err
		}
		defer func() {
			if unread := content.close(); unread != nil {
				out.err = unread
			}
		}()
		in.request = &StepInput{Name: body.GetName(), ContentType: body.GetContentType(), Content: io.NewSectionReader(content, 0, body.GetSize())}
	}
	return step.Process(ctx, in, out)
}
