package chains

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/planning"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// plugin is a step server that passes every message on.
type plugin struct {
	adapterpb.UnimplementedStepsServer
	// proceed delays messages until it is closed.
	proceed chan struct{}

	mu        sync.Mutex
	state     *adapterpb.StepState
	open      map[string]string // endpoints, by step ID
	processes []pipeline.Process
}

func (p *plugin) OpenStep(_ context.Context, c *adapterpb.StepConfig) (*adapterpb.StepState, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state.GetError() == nil && c.GetEndpoint() != "" {
		p.open[c.GetId()] = c.GetEndpoint()
	}
	return p.state, nil
}

func (p *plugin) CloseStep(_ context.Context, r *adapterpb.CloseStepRequest) (*adapterpb.CloseStepResponse, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.open, r.GetId())
	return &adapterpb.CloseStepResponse{}, nil
}

func (p *plugin) Process(r *adapterpb.ProcessRequest, stream grpc.ServerStreamingServer[adapterpb.ProcessResponse]) error {
	select {
	case <-p.proceed:
	case <-stream.Context().Done():
		return stream.Context().Err()
	}
	result := &adapterpb.StepResult{Kind: adapterpb.StepResult_PASSED}
	if r.GetInputs()[0].GetContext()["wait"] != "" {
		result = &adapterpb.StepResult{Kind: adapterpb.StepResult_RETRY, Reason: "the server is down"}
	}
	return stream.Send(&adapterpb.ProcessResponse{Results: []*adapterpb.StepResult{result}})
}

func (p *plugin) setState(s *adapterpb.StepState) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.state = s
}

// want checks the number of running processes and the endpoints whose steps are open.
func (p *plugin) want(t *testing.T, running int, endpoints ...string) {
	t.Helper()
	synctest.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	var open []string
	for _, endpoint := range p.open {
		open = append(open, endpoint)
	}
	slices.Sort(open)
	p.processes = slices.DeleteFunc(p.processes, func(p pipeline.Process) bool {
		select {
		case <-p.Done():
			return true
		default:
			return false
		}
	})
	if len(p.processes) != running || running > 0 && !slices.Equal(open, endpoints) {
		t.Fatalf("got %d processes with the steps of %v, want %d with %v", len(p.processes), open, running, endpoints)
	}
}

func newSet(t *testing.T) (*Set, *plugin) {
	t.Helper()
	p := &plugin{proceed: make(chan struct{}), open: map[string]string{}, state: &adapterpb.StepState{}}
	launch := func(context.Context, string) (pipeline.Process, error) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.processes = append(p.processes, pipeline.InProcess(p))
		return p.processes[len(p.processes)-1], nil
	}
	s := New(Config{
		NewRunner: func(*planning.Steps) *pipeline.Runner {
			return pipeline.NewRunner(pipeline.Config{PluginOf: func(string) (string, error) { return "plugin", nil }, Launch: launch})
		},
		Build:     func(*planning.Steps) ([]pipeline.Step, error) { return []pipeline.Step{{Name: "pass"}}, nil },
		Installed: func(s *planning.Steps) bool { return s.Endpoint != "elsewhere" },
	})
	t.Cleanup(s.Close)
	return s, p
}

func steps(endpoint string, own bool) *planning.Steps {
	return &planning.Steps{Endpoint: endpoint, Own: own, Fingerprint: endpoint}
}

// start runs a message in the background.
func start(t *testing.T, p exchange.Pipeline) <-chan error {
	t.Helper()
	done := make(chan error, 1)
	go func() {
		_, err := p.Run(t.Context(), &exchange.Message{Parts: []*adapterpb.Part{{}}}, pipeline.Options{MaxBytes: 1 << 20})
		done <- err
	}()
	return done
}

func TestStepsOpenOnlyWhenNeeded(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		s, p := newSet(t)
		close(p.proceed)
		s.Plan([]*planning.Steps{steps("foreign", false), steps("elsewhere", true)})
		p.want(t, 0)
		s.Plan([]*planning.Steps{steps("foreign", false), steps("own", true)})
		p.want(t, 1, "own")
		if err := <-start(t, s.Pipeline(steps("foreign", false))); err != nil {
			t.Fatal(err)
		}
		p.want(t, 1, "foreign", "own")
		s.Plan(nil)
		p.want(t, 0)
	})
}

func TestReplacedStepsFinishTheirMessages(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		s, p := newSet(t)
		old := s.Pipeline(steps("old", true))
		s.Plan([]*planning.Steps{steps("old", true)})
		if s.Pipeline(steps("old", true)) != old {
			t.Error("unchanged steps have a new pipeline, so waiting messages would be processed again")
		}
		done := start(t, old)
		synctest.Wait()
		s.Plan([]*planning.Steps{steps("new", true)})
		p.want(t, 1, "new", "old")
		close(p.proceed)
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		p.want(t, 1, "new")

		release := s.Hold(steps("old", true))
		if err := <-start(t, old); err != nil {
			t.Fatal(err)
		}
		p.want(t, 1, "new", "old")
		release()
		p.want(t, 1, "new")
	})
}

func TestCloseDoesNotFailMessages(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		s, p := newSet(t)
		done := start(t, s.Pipeline(steps("a", true)))
		p.want(t, 1, "a")
		s.Close()
		for _, err := range []error{<-done, <-start(t, s.Pipeline(steps("b", true)))} {
			if err == nil || errors.As(err, new(*pipeline.Failure)) {
				t.Errorf("got %v, want a temporary error", err)
			}
		}
		p.want(t, 0)
	})
}

func TestHealthFollowsTheSteps(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		s, p := newSet(t)
		after := func(d time.Duration) Health {
			time.Sleep(d)
			synctest.Wait()
			return s.Health()[0]
		}
		p.setState(&adapterpb.StepState{Error: &adapterpb.Error{Text: "no key"}})
		began := time.Now()
		s.Plan([]*planning.Steps{steps("a", true)})
		if h := after(time.Hour); h.Error != "step 1 (pass): no key" || !h.Since.Equal(began) {
			t.Errorf("got %+v, want the error since %v", h, began)
		}
		for _, warning := range []string{"expires in 2 days", "expires in 1 day"} {
			p.setState(&adapterpb.StepState{Warnings: []string{warning}})
			if h := after(checkEvery); h.Error != "" || !slices.Equal(h.Warnings, []pipeline.Warning{{Step: "step 1 (pass)", Text: warning}}) {
				t.Errorf("got %+v, want only the warning %q", h, warning)
			}
		}
	})
}
