package exchange

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// testStep returns a step's results for some content.
type testStep func(content string) []*adapterpb.StepResult

// testSteps serves steps, whose properties are their index.
type testSteps struct {
	adapterpb.UnimplementedStepsServer
	steps []testStep
}

func (testSteps) OpenStep(context.Context, *adapterpb.StepConfig) (*adapterpb.StepState, error) {
	return &adapterpb.StepState{}, nil
}

func (s testSteps) Process(r *adapterpb.ProcessRequest, stream grpc.ServerStreamingServer[adapterpb.ProcessResponse]) error {
	response := &adapterpb.ProcessResponse{}
	for _, in := range r.GetInputs() {
		response.Results = append(response.Results, s.steps[r.GetId()[0]-'1'](string(in.GetParts()[0].GetInline()))...)
	}
	return stream.Send(response)
}

func chainOf(t *testing.T, steps ...testStep) *pipeline.Chain {
	runner := pipeline.NewRunner(pipeline.Config{
		PluginOf: func(string) (string, error) { return "test", nil },
		Launch: func(context.Context, string) (pipeline.Process, error) {
			return pipeline.InProcess(testSteps{steps: steps}), nil
		},
	})
	t.Cleanup(func() { runner.Close() })
	return runner.Chain("test", slices.Repeat([]pipeline.Step{{Name: "test"}}, len(steps)))
}

func resultWith(kind adapterpb.StepResult_Kind, content string) *adapterpb.StepResult {
	sum := sha256.Sum256([]byte(content))
	return &adapterpb.StepResult{Kind: kind, Content: &adapterpb.Part{Size: int64(len(content)), Sha256: sum[:], Content: &adapterpb.Part_Inline{Inline: []byte(content)}}}
}

func appending(suffix string) testStep {
	return func(content string) []*adapterpb.StepResult {
		r := resultWith(adapterpb.StepResult_PASSED, content+suffix)
		r.Context = map[string]string{"custom.type": suffix}
		return []*adapterpb.StepResult{r}
	}
}

// salting stands in for encryption: its output differs in every run.
func salting() testStep {
	var runs atomic.Int64
	return func(content string) []*adapterpb.StepResult {
		return appending(fmt.Sprint("~", runs.Add(1)))(content)
	}
}

func ending(kind adapterpb.StepResult_Kind, suffix, reason string) testStep {
	return func(content string) []*adapterpb.StepResult {
		if strings.HasSuffix(content, suffix) {
			return []*adapterpb.StepResult{{Kind: kind, Reason: reason}}
		}
		return []*adapterpb.StepResult{{Kind: adapterpb.StepResult_PASSED}}
	}
}

func rejecting(suffix string) testStep {
	return ending(adapterpb.StepResult_FAILED, suffix, "not an invoice")
}

func dropping(suffix string) testStep { return ending(adapterpb.StepResult_DROPPED, suffix, "a test") }

func splitting(separator string) testStep {
	return func(content string) (all []*adapterpb.StepResult) {
		for part := range strings.SplitSeq(content, separator) {
			all = append(all, resultWith(adapterpb.StepResult_PART, part))
		}
		return append(all, &adapterpb.StepResult{Kind: adapterpb.StepResult_SPLIT})
	}
}

// useSteps sets the steps for the next owner, and retains them as a deployment would.
func (w *world) useSteps(change func(*Location), steps ...testStep) {
	var chain Pipeline
	var id uint64
	if len(steps) > 0 {
		chain = chainOf(w.t, steps...)
		w.earlierSteps = append(w.earlierSteps, chain)
		id = uint64(len(w.earlierSteps))
	}
	w.location = func(l *Location) {
		if l.Steps, l.StepsID = chain, id; change != nil {
			change(l)
		}
	}
}

// want checks what a port got, in any order and without the salt.
func (w *world) want(when, port string, want ...string) {
	w.t.Helper()
	got := w.contents(port)
	for i := range got {
		got[i], _, _ = strings.Cut(got[i], "~")
	}
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) {
		w.t.Errorf("%s: port %s got %q, want %q (reason: %q)", when, port, got, want, w.reason("one"))
	}
}

func (w *world) wantSuspended(text string) {
	w.t.Helper()
	if w.fate("one") != pb.Fate_SUSPENDED || !strings.Contains(w.reason("one"), text) || w.left() != 1 {
		w.t.Fatalf("the item is %v (%q) with %d at the source, want it suspended for %q", w.fate("one"), w.reason("one"), w.left(), text)
	}
}

// resume resumes the item while it has no owner.
func (w *world) resume(port string) { w.commandWithoutRefresh(pb.OrderItems_RESUME, port, "one") }

// probeByContent makes the ports recognize a message only by its checksum, as file ports do.
func (w *world) probeByContent() {
	sums := map[string][]byte{}
	w.lose = func(port string, m *Message) error {
		sums[port+m.GetId()] = m.GetParts()[0].GetSha256()
		return nil
	}
	w.probe = func(port string, m *Message) adapterpb.Arrival {
		if sum, ok := sums[port+m.GetId()]; ok && bytes.Equal(sum, m.GetParts()[0].GetSha256()) {
			return adapterpb.Arrival_ARRIVAL_ARRIVED
		}
		return adapterpb.Arrival_ARRIVAL_ABSENT
	}
}

// atEveryCut runs a test once for each step at which its first owner can be cut off, with ports
// that stage and ports that probe. test reports whether the owner was cut off.
func atEveryCut(t *testing.T, content string, test func(w *world, cutAt int, when string) bool) {
	t.Helper()
	for _, stages := range []bool{false, true} {
		for cutAt, cut := 1, true; cut && !t.Failed(); cutAt++ {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				if w.probeByContent(); stages {
					w = newStagingWorld(t)
				}
				w.items["one"] = content
				when := fmt.Sprintf("cut at %d, staging %v", cutAt, stages)
				if cut = test(w, cutAt, when); !cut && cutAt < 4 {
					t.Errorf("%s: the owner finished too early for this to be a test", when)
				}
				if stages && w.folder.leftovers() > 0 {
					t.Errorf("%s: %d temporary files are left", when, w.folder.leftovers())
				}
			})
		}
	}
}

func refusingAt(port, content string) func(string, *Message) error {
	return func(to string, m *Message) error {
		if to == port && strings.HasPrefix(string(m.GetParts()[0].GetInline()), content) {
			return &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "refused"}
		}
		return nil
	}
}
