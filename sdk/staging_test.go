package sdk

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// fakeStager stages at the port "out". A message's ID is its receipt, and selects the behavior.
type fakeStager struct {
	fakeSink
	stages  bool
	inside  gauge
	aborted []string
}

func (f *fakeStager) Stages() bool { return f.stages }

func (f *fakeStager) Stage(_ context.Context, m *Message) (string, error) { return m.ID, nil }

func (f *fakeStager) Publish(ctx context.Context, m *Message, receipt string, repeated bool) (Publication, error) {
	f.inside.enter()
	defer f.inside.leave()
	time.Sleep(time.Second)
	if _, err := m.Body().Open(); !errors.Is(err, errNoContent) {
		return Publication{}, errors.New("the message has content")
	}
	switch receipt {
	case "panic":
		panic("oh no")
	case "hang":
		<-ctx.Done()
		return Publication{Arrival: Arrived}, ctx.Err()
	case "absent":
		return Publication{Arrival: Absent}, nil
	case "replace":
		m.ReportReplaced("a.csv")
		m.ReportAnswer("ftp://a", "250 OK\r\n")
	}
	return Publication{Arrival: Arrived, Inferred: repeated}, nil
}

func (f *fakeStager) Abort(_ context.Context, receipt string) (Arrival, error) {
	f.aborted = append(f.aborted, receipt)
	return Absent, nil
}

func (f *fakeStager) Release(context.Context, string) error { return nil }

func newStagingSide(t *testing.T) (*runtimeSide, *fakeStager) {
	t.Helper()
	sink := &fakeStager{stages: true, fakeSink: fakeSink{send: func(_ context.Context, m *Message) error {
		m.ReportReplaced("b.csv")
		return nil
	}}}
	return newSide(t, Adapter{Send: Sends(func(_ context.Context, _ struct{}, env Env) (Sink, error) {
		if env.Endpoint != "out" {
			return &fakeStager{}, nil
		}
		return sink, nil
	})}, 2, "out", "plain"), sink
}

func (r *runtimeSide) stage(port, id string) *adapterpb.Sent {
	r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Send{Send: &adapterpb.Send{Port: port, Stage: true,
		Message: &adapterpb.Message{Id: id, Parts: []*adapterpb.Part{{}}}}}})
	synctest.Wait()
	answers := all(r, (*adapterpb.FromAdapter).GetSent)
	return answers[len(answers)-1]
}

func (r *runtimeSide) publish(call uint64, port, receipt string, repeated bool) {
	r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Publish{Publish: &adapterpb.Publish{Call: call, Port: port,
		Receipt: receipt, Repeated: repeated, Message: &adapterpb.Message{Id: "x", Parts: []*adapterpb.Part{{}}}}}})
}

func TestStageReturnsOnlyValidReceipts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, sink := newStagingSide(t)
		r.lease(time.Hour)
		if got := all(r, (*adapterpb.FromAdapter).GetReady)[0].GetStagers(); !slices.Equal(got, []string{"out"}) {
			t.Errorf("stagers %v, want out", got)
		}
		if got := r.stage("out", "r"); got.GetReceipt() != "r" || got.GetError() != nil {
			t.Errorf("answer %v, want receipt r", got)
		}
		long := strings.Repeat("x", MaxReceiptBytes+1)
		for _, got := range []*adapterpb.Sent{r.stage("out", long), r.stage("plain", "r")} {
			if got.GetReceipt() != "" || got.GetError().GetKind() != adapterpb.Error_PERMANENT {
				t.Errorf("answer %v, want a permanent error", got)
			}
		}
		if !slices.Equal(sink.aborted, []string{long}) {
			t.Errorf("%d messages aborted, want the one with the long receipt", len(sink.aborted))
		}
		r.send(7)
		if got := all(r, (*adapterpb.FromAdapter).GetSent)[3]; got.GetReplaced() != "b.csv" {
			t.Errorf("answer %v, want b.csv replaced", got)
		}
		r.end()
	})
}

func TestReceiptsAreResolvedDuringDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, sink := newStagingSide(t)
		r.lease(3 * time.Hour)
		r.drain()
		if got := r.stage("out", "r"); got.GetError().GetKind() != adapterpb.Error_DISCONNECTED {
			t.Errorf("Stage during a drain: %v, want a refusal", got)
		}
		const arrived = adapterpb.Arrival_ARRIVAL_ARRIVED
		failed := func(kind adapterpb.Error_Kind) *adapterpb.Resolved {
			return &adapterpb.Resolved{Error: &adapterpb.Error{Kind: kind}}
		}
		var want []*adapterpb.Resolved
		expect := func(answer *adapterpb.Resolved) uint64 {
			answer.Call = uint64(len(want))
			want = append(want, answer)
			return answer.GetCall()
		}
		r.publish(expect(&adapterpb.Resolved{Arrival: arrived}), "out", "r", false)
		r.publish(expect(&adapterpb.Resolved{Arrival: arrived, Inferred: true}), "out", "r", true)
		r.publish(expect(&adapterpb.Resolved{Arrival: arrived, Replaced: "a.csv", Address: "ftp://a", Answer: "250 OK"}), "out", "replace", false)
		r.publish(expect(&adapterpb.Resolved{Arrival: adapterpb.Arrival_ARRIVAL_UNKNOWN}), "out", "absent", true)
		r.publish(expect(failed(adapterpb.Error_RETRYABLE)), "out", "panic", false)
		r.publish(expect(&adapterpb.Resolved{Error: &adapterpb.Error{Kind: adapterpb.Error_RETRYABLE, Unanswered: true}}), "out", "hang", false)
		r.publish(expect(failed(adapterpb.Error_PERMANENT)), "plain", "r", false)
		r.publish(expect(failed(adapterpb.Error_DISCONNECTED)), "missing", "r", false)
		r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Abort{Abort: &adapterpb.Abort{Port: "out", Receipt: "r",
			Call: expect(&adapterpb.Resolved{Arrival: adapterpb.Arrival_ARRIVAL_ABSENT})}}})
		r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Release{Release: &adapterpb.Release{Port: "out", Receipt: "r",
			Call: expect(&adapterpb.Resolved{})}}})
		time.Sleep(2 * time.Hour)
		synctest.Wait()
		answers := all(r, (*adapterpb.FromAdapter).GetResolved)
		if len(answers) != len(want) || sink.inside.most != 2 {
			t.Errorf("%d answers with at most %d calls at once, want %d and 2", len(answers), sink.inside.most, len(want))
		}
		for _, got := range answers {
			if got.GetError() != nil {
				got.Error.Text = ""
			}
			if !proto.Equal(got, want[got.GetCall()]) {
				t.Errorf("answer %v, want %v", got, want[got.GetCall()])
			}
		}
		r.end()
	})
}

func TestPublishRequiresLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, sink := newStagingSide(t)
		r.publish(1, "out", "r", false)
		time.Sleep(time.Minute)
		synctest.Wait()
		if got := all(r, (*adapterpb.FromAdapter).GetResolved); len(got) != 1 || got[0].GetError() == nil || sink.inside.most != 0 {
			t.Errorf("answers %v after %d calls, want an error and no call", got, sink.inside.most)
		}
		r.end()
	})
}
