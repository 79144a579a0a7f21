package pipeline

import (
	"context"
	"runtime"
	"sync"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Small messages that reach a pure step during a call share the next one. A shared call yields only
// plain successes. Every other message then makes a call of its own, so failures, crashes, timeouts,
// parts and large outputs are handled in one place, and for one message.

const (
	// A shared call has at most sharedInputs inputs of up to sharedInputBytes each.
	sharedInputs     = 64
	sharedInputBytes = 16 << 10
	// sharedOutputBytes limits the output of a shared call, which all stays in memory.
	sharedOutputBytes = 2 << 20
	// sharedTarget is how long a call should take. Its inputs run in turn, so a slow step gets smaller
	// groups, which run in parallel. It is also the longest that a group waits for an earlier call.
	sharedTarget = 10 * time.Millisecond
	// sharedTimeout limits how long one message can delay the others of its call.
	sharedTimeout = 500 * time.Millisecond
)

// sharing collects the messages for one step into groups.
type sharing struct {
	mu      sync.Mutex
	forming *group // nil if no message is waiting
	running int    // groups
	started time.Time
	// size is the number of messages that fills a group.
	size int
	// finished counts the messages of all finished groups.
	finished int
}

// group is the messages of one call. The first one makes the call.
type group struct {
	inputs []*adapterpb.Message
	// results has nil for each input that needs a call of its own. It is valid once done is closed.
	results     []*adapterpb.StepResult
	ready, done chan struct{}
	// started is the start of the call, and finishedBefore is sharing.finished at that time.
	started        time.Time
	finishedBefore int
}

// shareOrCall is like call, but lets a small message share its call.
func (s *stage) shareOrCall(ctx context.Context) error {
	input := s.inputs[0]
	isSmall := input.GetParts()[0].GetSpooled() == "" && input.SizeVT() <= sharedInputBytes
	if s.inputParts > 0 || s.Request != nil || !isSmall || !s.step.pure() {
		return s.call(ctx)
	}
	sharing := &s.step.sharing
	g, index := sharing.join(input)
	if index == 0 {
		sharing.await(g)
		if len(g.inputs) == 1 {
			defer sharing.finish(g)
			return s.call(ctx)
		}
		s.callFor(ctx, g)
		sharing.finish(g)
	}
	select {
	case <-g.done:
	case <-ctx.Done():
		return ctx.Err()
	}
	if g.results[index] == nil {
		return s.call(ctx)
	}
	return s.accept(g.results[index])
}

// callFor makes a group's call, and sets the results that it gets in time.
func (s *stage) callFor(ctx context.Context, g *group) {
	g.results = make([]*adapterpb.StepResult, len(g.inputs))
	ctx, cancel := context.WithTimeout(ctx, sharedTimeout)
	defer cancel()
	// Opening may take longer than this call, so it is left to the calls of single messages.
	p := s.chain.lastProcess(ctx, s.step)
	if p == nil {
		return
	}
	stream, err := p.Steps().Process(ctx, &adapterpb.ProcessRequest{
		Id: s.step.id, Inputs: g.inputs, InlineMax: sharedOutputBytes, MaxBytes: sharedOutputBytes, TimeoutMs: s.step.Timeout.Milliseconds(),
	})
	for next := 0; err == nil; {
		var response *adapterpb.ProcessResponse
		response, err = stream.Recv()
		for _, r := range response.GetResults() {
			kind := r.GetKind()
			if next == len(g.inputs) || kind == adapterpb.StepResult_PART || kind == adapterpb.StepResult_BAD_PART {
				return
			}
			succeeded := kind == adapterpb.StepResult_PASSED || kind == adapterpb.StepResult_DROPPED
			if succeeded && r.GetContent().GetSize() <= inlineMax {
				g.results[next] = r
			}
			next++
		}
	}
}

// join adds an input to the group that is forming, and returns its index there.
func (s *sharing) join(input *adapterpb.Message) (*group, int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.forming == nil {
		s.forming = &group{ready: make(chan struct{}), done: make(chan struct{})}
	}
	g := s.forming
	g.inputs = append(g.inputs, input)
	if s.running == 0 || len(g.inputs) >= s.size || time.Since(s.started) > sharedTarget {
		s.startLocked()
	}
	return g, len(g.inputs) - 1
}

// await returns when a group has started, after which nothing joins it.
func (s *sharing) await(g *group) {
	select {
	case <-g.ready:
	case <-time.After(sharedTarget):
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.forming == g {
			s.startLocked()
		}
	}
}

func (s *sharing) startLocked() {
	s.started = time.Now()
	s.forming.started = s.started
	s.forming.finishedBefore = s.finished
	close(s.forming.ready)
	s.forming = nil
	s.running++
}

// finish ends a group's call, fits the size of groups to its speed, and starts the next group.
func (s *sharing) finish(g *group) {
	close(g.done)
	s.mu.Lock()
	defer s.mu.Unlock()
	// On a busy machine, calls mostly wait for each other. A message's cost therefore follows from all
	// that finished during this call, or sharing would stop just when it is needed.
	s.finished += len(g.inputs)
	processors := min(s.running, runtime.GOMAXPROCS(0))
	work := time.Since(g.started) * time.Duration(processors)
	each := max(work/time.Duration(s.finished-g.finishedBefore), sharedTarget/sharedInputs)
	s.size = max(int(sharedTarget/each), s.size/2) // one slow call may be chance
	s.running--
	// While every processor has a call, the next group can grow. Otherwise each call that ends would
	// start a group of the one message that has arrived since the last.
	if s.forming != nil && s.running < processors {
		s.startLocked()
	}
}
