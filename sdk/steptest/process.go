package steptest

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"sync"
	"testing"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/internal/inproc"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Process is a plugin process, written in any language, that has been started the way the runtime
// starts it.
type Process interface {
	Describe(ctx context.Context) (*adapterpb.Description, error)
	Steps() adapterpb.StepsClient
	// Done is closed when the process has exited.
	Done() <-chan struct{}
	// Close stops the process. It is safe to call more than once.
	Close() error
}

// inProcess serves a step inside the test process.
type inProcess struct {
	pipeline.Process
	adapter adapterpb.AdapterServer
	// returnedCh gets a value whenever the server's Process method returns. Only here can the kit
	// see that a canceled call has ended.
	returnedCh chan struct{}
}

func serve(t testing.TB, step sdk.StepType, log io.Writer) *inProcess {
	t.Helper()
	server, steps, err := newServer(step, slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	if err != nil {
		t.Fatalf("invalid step declaration: %v", err)
	}
	returnedCh := make(chan struct{}, 1)
	return &inProcess{pipeline.InProcess(observed{steps, returnedCh}), server, returnedCh}
}

func newServer(step sdk.StepType, log slog.Handler) (adapterpb.AdapterServer, adapterpb.StepsServer, error) {
	server, err := inproc.NewServer(sdk.Adapter{Name: "test", Version: "0.0.0", Summary: "A step under test.", Steps: []sdk.StepType{step}},
		inproc.Options{Log: slog.New(log)})
	steps, _ := server.(adapterpb.StepsServer) // the SDK's server always is one
	return server, steps, err
}

func (p *inProcess) Describe(ctx context.Context) (*adapterpb.Description, error) {
	return p.adapter.Describe(ctx, &adapterpb.DescribeRequest{})
}

type observed struct {
	adapterpb.StepsServer
	returnedCh chan<- struct{}
}

func (o observed) Process(r *adapterpb.ProcessRequest, stream grpc.ServerStreamingServer[adapterpb.ProcessResponse]) error {
	err := o.StepsServer.Process(r, stream)
	select {
	case o.returnedCh <- struct{}{}:
	default:
	}
	return err
}

// maxLogBytes limits how much of a process's log is kept.
const maxLogBytes = 4 << 20

// processLog collects a process's log. Safe for concurrent use.
type processLog struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *processLog) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.text.Len() < maxLogBytes {
		l.text.Write(b)
	}
	return len(b), nil
}

func (l *processLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}
