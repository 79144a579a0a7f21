package workbench

import (
	"context"
	"log/slog"
	"runtime"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
	"github.com/fairlead-io/fairlead/runtime/node/processes"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

const (
	// maxRequests includes the one that is running.
	maxRequests = 4
	// idleTimeout must exceed runTimeout, because it starts with a run.
	idleTimeout = 2 * time.Minute
)

// slot admits one run at a time, and keeps its plugins running for the next edit.
type slot struct {
	launcher          *processes.Launcher
	commandDir        string
	log               *slog.Logger
	admitted, running chan struct{}

	mu     sync.Mutex
	runner *pipeline.Runner // nil if there are no processes
	owner  [2]string        // the application and the binaries of runner
	idle   *time.Timer
	closed bool
}

func newSlot(launcher *processes.Launcher, commandDir string, log *slog.Logger) *slot {
	return &slot{launcher: launcher, commandDir: commandDir, log: log, admitted: make(chan struct{}, maxRequests), running: make(chan struct{}, 1)}
}

func (s *slot) acquire(ctx context.Context) (release func(), err error) {
	busy := api.Unavailable("the workbench of this node is busy; try again, or use another node")
	select {
	case s.admitted <- struct{}{}:
	default:
		return nil, busy
	}
	select {
	case s.running <- struct{}{}:
		return func() {
			<-s.running
			<-s.admitted
		}, nil
	case <-ctx.Done():
		<-s.admitted
		return nil, busy
	}
}

// runnerFor never gives one application the processes of another.
func (s *slot) runnerFor(application string, binaries *adapters.Binaries) *pipeline.Runner {
	s.mu.Lock()
	defer s.mu.Unlock()
	owner := [2]string{application, binaries.Fingerprint()}
	if reusable := s.runner != nil && s.owner == owner && s.idle.Stop(); !reusable {
		s.stopLocked()
		s.runner = s.newRunner(application, binaries)
		s.owner = owner
	}
	runner := s.runner
	s.idle = time.AfterFunc(idleTimeout, func() { _ = runner.Close() })
	if s.closed {
		s.stopLocked()
	}
	return runner
}

func (s *slot) newRunner(application string, binaries *adapters.Binaries) *pipeline.Runner {
	scope := &planning.Steps{Endpoint: appname.Qualify(application, "workbench"), Binaries: map[string]string{}}
	found := binaries.List()
	for _, binary := range found {
		scope.Binaries[binary.Name] = binary.SHA256
	}
	if runtime.GOOS == "linux" { // other systems cannot enforce it
		scope.Memory = maxMemory
	}
	return pipeline.NewRunner(pipeline.Config{
		CommandDir: s.commandDir,
		PluginOf: func(step string) (string, error) {
			binary, _, err := handler.LookupStep(found, step)
			return binary.Name, err
		},
		Launch: func(ctx context.Context, plugin string) (pipeline.Process, error) {
			p, err := s.launcher.LaunchSteps(ctx, plugin, scope, s.log)
			if err != nil {
				return nil, err // not p: a nil pointer in an interface is not nil
			}
			return p, nil
		},
	})
}

func (s *slot) stopProcesses() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopLocked()
}

func (s *slot) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	s.stopLocked()
}

func (s *slot) stopLocked() {
	if s.runner != nil {
		s.idle.Stop()
		_ = s.runner.Close() // the processes report themselves if they survive
		s.runner = nil
	}
}
