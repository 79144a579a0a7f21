package sdk

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// isStalled reports whether the port's latest state has the warning about a stall.
func (r *runtimeSide) isStalled() bool {
	synctest.Wait()
	states := all(r, (*adapterpb.FromAdapter).GetEndpointState)
	return len(states) > 0 && states[len(states)-1].GetError().GetCode() == reasons.SendStalled
}

func TestHungSendIsReportedUntilItEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		responds := make(chan struct{})
		sink := &fakeSink{send: func(ctx context.Context, m *Message) error {
			if m.ID == "0" {
				<-responds
			}
			Progressed(ctx)
			return nil
		}}
		r := newSide(t, sink.adapter(), 2, "out")
		defer r.end()
		r.lease(time.Hour)
		for minute := range uint64(6) {
			r.send(minute) // the later sends succeed, which must not hide the first
			if got, want := r.isStalled(), minute > 3; got != want {
				t.Errorf("after %d minutes: stalled = %v, want %v", minute, got, want)
			}
			time.Sleep(time.Minute)
		}
		close(responds)
		if r.isStalled() {
			t.Error("the port is still stalled after the send has ended")
		}
	})
}

func TestSlowSendThatProgressesIsNotStalled(t *testing.T) {
	path := filepath.Join(t.TempDir(), "content")
	if err := os.WriteFile(path, make([]byte, 100), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, step := range map[string]func(context.Context, io.Reader){
		"reads its content": func(_ context.Context, content io.Reader) { content.Read(make([]byte, 1)) },
		"reports progress":  func(ctx context.Context, _ io.Reader) { Progressed(ctx) },
	} {
		synctest.Test(t, func(t *testing.T) {
			uploaded := make(chan struct{})
			sink := &fakeSink{send: func(ctx context.Context, m *Message) error {
				if m.ID != "large" {
					<-uploaded // as if it appended to the same file
					return nil
				}
				defer close(uploaded)
				content, err := m.Body().Open()
				if err != nil {
					return err
				}
				defer content.Close()
				for range 10 {
					step(ctx, content)
					time.Sleep(2 * time.Minute)
				}
				return nil
			}}
			r := newSide(t, sink.adapter(), 2, "out")
			defer r.end()
			r.lease(time.Hour)
			part := &adapterpb.Part{Size: 100, Content: &adapterpb.Part_Spooled{Spooled: path}}
			r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Send{Send: &adapterpb.Send{
				Call: 1, Port: "out", Message: &adapterpb.Message{Id: "large", Parts: []*adapterpb.Part{part}},
			}}})
			r.send(2)
			time.Sleep(19 * time.Minute)
			if r.isStalled() {
				t.Errorf("a send that %s counts as stalled", name)
			}
			<-uploaded
		})
	}
}

func TestPortMayWaitWithinItsOwnTimeout(t *testing.T) {
	type Server struct {
		Timeout Duration `json:"timeout" jsonschema:"default=20m"`
	}
	synctest.Test(t, func(t *testing.T) {
		responds := make(chan struct{})
		sink := &fakeSink{send: func(context.Context, *Message) error { <-responds; return nil }}
		open := func(context.Context, struct{ Server }, Env) (Sink, error) { return sink, nil }
		r := newSide(t, Adapter{Send: Sends(open)}, 1, "out")
		defer r.end()
		defer close(responds)
		r.lease(time.Hour)
		r.send(1)
		time.Sleep(19 * time.Minute)
		if r.isStalled() {
			t.Error("the port counts as stalled")
		}
	})
}
