package delivery

import (
	"context"
	"crypto/sha256"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/sources"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// fakeLedger holds one item's fate.
type fakeLedger struct {
	trace *trace

	mu   sync.Mutex
	fate *pb.Fate
	// rejects names the change that the ledger refuses, if any.
	rejects string
	after   sync.Map // the fate that each commit in the trace has produced
}

func (l *fakeLedger) current() *pb.Fate {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.fate
}

// rewind forgets everything that followed a commit.
func (l *fakeLedger) rewind(event string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	fate, _ := l.after.Load(event)
	l.fate = fate.(*pb.Fate)
}

func (l *fakeLedger) propose(_ context.Context, c *pb.Command) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, change := range c.GetFates().GetChanges() {
		if notice := change.GetNotice(); notice != nil {
			l.trace.add(strings.ToUpper(notice.GetKind()))
			continue
		}
		if nameOf(change) == l.rejects {
			return ledger.ErrFenced
		}
		next, err := ledger.NextFate(l.fate, change, 1, c.GetAtMs())
		if err != nil {
			return err
		}
		l.fate = next
		l.after.Store(nameOf(change), next)
		l.trace.add(nameOf(change))
	}
	return nil
}

func nameOf(change *pb.FateChange) string {
	if p := change.GetProgress(); p != nil {
		if p.GetState() == pb.Progress_NONE {
			return "IN-DOUBT"
		}
		return p.GetState().String()
	}
	m := change.ProtoReflect()
	return strings.ToUpper(string(m.WhichOneof(m.Descriptor().Oneofs().ByName("change")).Name()))
}

type fakeSource struct {
	trace   *trace
	handler *sources.Handler
	content string
}

func (s *fakeSource) Done() <-chan struct{} { return nil }

func (s *fakeSource) Send(_ context.Context, m *adapterpb.ToAdapter) error {
	reply := &adapterpb.FromAdapter{}
	if m.GetTake() != nil {
		s.trace.add("read")
		reply.Kind = &adapterpb.FromAdapter_Content{Content: &adapterpb.Content{Key: itemKey, Parts: []*adapterpb.Part{inline(s.content)}}}
	} else {
		s.trace.add("settle")
		reply.Kind = &adapterpb.FromAdapter_Settled{Settled: &adapterpb.Settled{Key: itemKey}}
	}
	s.handler.Reply(s, reply)
	return nil
}

func inline(content string) *adapterpb.Part {
	sum := sha256.Sum256([]byte(content))
	return &adapterpb.Part{Size: int64(len(content)), Sha256: sum[:], Content: &adapterpb.Part_Inline{Inline: []byte(content)}}
}

// fakePorts lets every call succeed, unless the script has an answer for it.
type fakePorts struct {
	trace           *trace
	stages, markers bool
	probe           adapterpb.Arrival

	mu     sync.Mutex
	script map[string][]func() error
	// refusals is the count in the latest send.
	refusals atomic.Uint32
	// exited has the names of the ports whose adapter is not running.
	exited sync.Map
}

var opNames = map[ports.Op]string{
	ports.OpSend: "send", ports.OpProbe: "probe", ports.OpStage: "stage", ports.OpPublish: "publish",
	ports.OpAbort: "abort", ports.OpRelease: "release", ports.OpMark: "mark", ports.OpUnmark: "unmark",
}

func accepted() error { return nil }
func busy() error     { return &ports.AdapterError{Kind: adapterpb.Error_BUSY, Text: "busy"} }
func refused() error  { return &ports.AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "refused"} }
func timedOut() error { return &ports.AdapterError{Kind: adapterpb.Error_RETRYABLE, Text: "timed out"} }

// on sets the next answers to a call, such as "send a".
func (p *fakePorts) on(call string, answers ...func() error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.script[call] = answers
}

func (p *fakePorts) nextAnswer(call string) func() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	answers := p.script[call]
	if len(answers) == 0 {
		return accepted
	}
	p.script[call] = answers[1:]
	return answers[0]
}

func (p *fakePorts) Capabilities(_ context.Context, port string) ports.Capabilities {
	if _, exited := p.exited.Load(port); exited {
		return ports.Capabilities{}
	}
	return ports.Capabilities{Running: true, Stages: p.stages, SharesMarkers: p.markers}
}

func (p *fakePorts) CallBatch(_ context.Context, _ ownership.Tenure, batch []ports.Request) []ports.Result {
	return ports.CallEach(batch, func(r ports.Request) (reply ports.Reply, _ error) {
		call := opNames[r.Op] + " " + r.Port
		p.trace.add(call)
		switch r.Op {
		case ports.OpSend:
			p.refusals.Store(r.Message.GetRefusals())
		case ports.OpStage:
			reply.Receipt = "receipt"
		case ports.OpPublish:
			reply.Arrival = adapterpb.Arrival_ARRIVAL_ARRIVED
		case ports.OpAbort:
			reply.Arrival = adapterpb.Arrival_ARRIVAL_ABSENT
		case ports.OpProbe:
			reply.Arrival = p.probe
		}
		return reply, p.nextAnswer(call)()
	})
}

// fakeScheduler resumes a send only when the test says so, or when its delivery is halted.
type fakeScheduler struct {
	mu      sync.Mutex
	waiting map[*items.Ticket]bool // has every ticket that still needs EndSend
}

func (s *fakeScheduler) NextAction(items.Candidate, *pb.Fate) items.Action { return items.NoAction }
func (s *fakeScheduler) SendIsSlow(*items.Ticket)                          {}
func (s *fakeScheduler) Narrow()                                           {}
func (s *fakeScheduler) Weighed(string, int64)                             {}
func (s *fakeScheduler) Decided(string)                                    {}
func (s *fakeScheduler) RemovalIsSlow(string, int64)                       {}
func (s *fakeScheduler) IsPortFull(string) bool                            { return false }

func (s *fakeScheduler) BeginSend(t *items.Ticket) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waiting[t] = false
	return true
}

func (s *fakeScheduler) Wait(t *items.Ticket) {
	s.mu.Lock()
	s.waiting[t] = true
	s.mu.Unlock()
	s.Review(t.Key)
}

func (s *fakeScheduler) EndSend(t *items.Ticket) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.waiting, t)
}

func (s *fakeScheduler) Review(string) {
	s.resumeIf(func(t *items.Ticket) bool { return t.Delivery.IsHalted() })
}

// resume continues the sends that wait for a port, once their retries are due.
func (s *fakeScheduler) resume(port string) {
	time.Sleep(time.Minute)
	s.resumeIf(func(t *items.Ticket) bool { return t.Port == port })
}

func (s *fakeScheduler) resumeIf(matches func(*items.Ticket) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for t, waits := range s.waiting {
		if waits && matches(t) {
			s.waiting[t] = false
			t.Ready <- struct{}{}
		}
	}
}

func (s *fakeScheduler) tickets() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.waiting)
}

// wordSteps splits content of several words into one part for each, and passes other content on.
type wordSteps struct {
	adapterpb.UnimplementedStepsServer
	trace *trace
}

func (s *wordSteps) Run(ctx context.Context, m *Message, o pipeline.Options) (*pipeline.Result, error) {
	s.trace.add("steps")
	runner := pipeline.NewRunner(pipeline.Config{
		PluginOf: func(string) (string, error) { return "words", nil },
		Launch:   func(context.Context, string) (pipeline.Process, error) { return pipeline.InProcess(s), nil },
	})
	defer runner.Close()
	result, err := runner.Chain("test", []pipeline.Step{{Name: "words"}}).Run(ctx, m, o)
	if err == nil {
		result.Bytes = 1 // makes a leaked reservation visible
	}
	return result, err
}

func (*wordSteps) OpenStep(context.Context, *adapterpb.StepConfig) (*adapterpb.StepState, error) {
	return &adapterpb.StepState{}, nil
}

func (*wordSteps) Process(r *adapterpb.ProcessRequest, out grpc.ServerStreamingServer[adapterpb.ProcessResponse]) error {
	words := strings.Fields(string(r.GetInputs()[0].GetParts()[0].GetInline()))
	if len(words) == 1 {
		return out.Send(&adapterpb.ProcessResponse{Results: []*adapterpb.StepResult{{Kind: adapterpb.StepResult_PASSED}}})
	}
	var results []*adapterpb.StepResult
	for _, word := range words {
		results = append(results, &adapterpb.StepResult{Kind: adapterpb.StepResult_PART, Content: inline(word)})
	}
	return out.Send(&adapterpb.ProcessResponse{Results: append(results, &adapterpb.StepResult{Kind: adapterpb.StepResult_SPLIT})})
}

// quietLocation ignores reports and knows no other items. A method that no scenario expects panics.
type quietLocation struct {
	FateTable
	Status
	SourceState
}

func (quietLocation) Fate(string) *pb.Fate                               { return nil }
func (quietLocation) SetFate(string, *pb.Fate, bool)                     {}
func (quietLocation) ApplyCommitted(*pb.FateChange)                      {}
func (quietLocation) ApplyCommand(string) bool                           { return false }
func (quietLocation) Note(string, error)                                 {}
func (quietLocation) NoteUndelivered(*adapterpb.Item, reasons.Reason)    {}
func (quietLocation) DeliveredAs(*adapterpb.Item, uint64) (string, bool) { return "", false }
func (quietLocation) IsVerified(string) bool                             { return false }
func (quietLocation) IsRemovalDeferred(string) bool                      { return false }
func (quietLocation) Removed(string, uint64)                             {}
func (quietLocation) Received(string, int64)                             {}
func (quietLocation) Completed(string, time.Duration)                    {}
func (quietLocation) MessageFailed(string)                               {}
func (quietLocation) LocationFailed(string)                              {}
func (quietLocation) Sent(string, string, int64, time.Duration)          {}
func (quietLocation) PortFailed(string)                                  {}
