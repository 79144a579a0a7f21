package sdk

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

type checkedSink struct {
	async             bool
	sendErr, checkErr error
	calls             string
}

func (s *checkedSink) Close() error                          { return nil }
func (s *checkedSink) Send(context.Context, *Message) error  { s.calls += "s"; return s.sendErr }
func (s *checkedSink) CheckConnection(context.Context) error { s.calls += "c"; return s.checkErr }

func (s *checkedSink) Start(ctx context.Context, m *Message, done func(error)) bool {
	if s.async {
		done(s.Send(ctx, m))
	}
	return s.async
}

func TestFailedSendCarriesTheConnectionCheck(t *testing.T) {
	const passed, failed, disconnected = adapterpb.Error_CHECK_PASSED, adapterpb.Error_CHECK_FAILED, adapterpb.Error_DISCONNECTED
	timeout := os.ErrDeadlineExceeded
	for _, async := range []bool{false, true} {
		race.Synctest(t, func(t *testing.T) {
			sink := &checkedSink{}
			r := newSide(t, Adapter{Send: Sends(func(context.Context, struct{}, Env) (Sink, error) { return sink, nil })}, 1, "out")
			r.lease(time.Hour)
			for i, c := range []struct {
				send, check error
				calls       string
				want        *adapterpb.Error
			}{
				{errTest, nil, "sc", &adapterpb.Error{Check: passed}},
				{Unanswered(errTest), errors.ErrUnsupported, "sc", &adapterpb.Error{Unanswered: true}},
				{Interrupted(errTest), nil, "sc", &adapterpb.Error{Check: passed, Unanswered: true, Interrupted: true}},
				{Permanent(timeout), errTest, "s", &adapterpb.Error{Kind: adapterpb.Error_PERMANENT}},
				{timeout, Disconnected(errTest), "sc", &adapterpb.Error{Check: failed, Unanswered: true}},
				{nil, Permanent(errTest), "c", &adapterpb.Error{Kind: disconnected, Check: failed}},
				{nil, timeout, "c", &adapterpb.Error{Kind: disconnected, Check: failed, Unreached: true}},
				{nil, nil, "cs", nil},
				{Disconnected(Throttled(errTest, 0)), nil, "s", &adapterpb.Error{Kind: disconnected, Throttled: true}},
			} {
				*sink = checkedSink{async: async, sendErr: c.send, checkErr: c.check}
				r.send(uint64(i))
				answers := all(r, (*adapterpb.FromAdapter).GetSent)
				got := answers[len(answers)-1].GetError()
				if got != nil {
					got.Text = ""
				}
				if !proto.Equal(got, c.want) || sink.calls != c.calls {
					t.Errorf("async %v, send %d: %v after calls %q, want %v after %q", async, i, got, sink.calls, c.want, c.calls)
				}
			}
			r.end()
		})
	}
}

func TestFailedLoginIsReportedAsAFailedCheck(t *testing.T) {
	got := wireError(Disconnected(ConnectFailed(errors.New("530")))) // callers may mark it again
	want := &adapterpb.Error{Kind: adapterpb.Error_DISCONNECTED, Text: "530", Check: adapterpb.Error_CHECK_FAILED}
	if !proto.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
