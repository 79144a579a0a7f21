package objecttest

import (
	"testing"

	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Permissions tests the guide's tasks that Conformance does not cover.
func (s Suite) Permissions(t *testing.T) {
	t.Run("a port lacks nothing", func(t *testing.T) {
		f := s.as(t, "Send").folder()
		wantClean(t, adaptertest.Examine(t, s.Adapter, false, f.properties(s.Address, nil)))
	})
	t.Run("write test", func(t *testing.T) {
		f := s.as(t, "Run the write test").folder()
		for range 10 { // a server that closes connections fails only some runs
			wantClean(t, adaptertest.ExamineWriting(t, s.Adapter, f.properties(s.Address, nil)))
		}
	})
	t.Run("write only", func(t *testing.T) {
		f := s.as(t, "Send with `write_only`").folder()
		Check(t, f.sendWriteOnly(t))
		f.has(t, "x")
	})
	if s.Account != nil {
		t.Run("the server enforces them", func(t *testing.T) {
			if s.as(t, "Receive and keep").folder().sendWriteOnly(t) == nil {
				t.Error("a read-only account could send")
			}
		})
	}
}

func (f folder) sendWriteOnly(t *testing.T) error {
	h := Start(t, f.Adapter, false, f.properties(f.Address, Properties{"write_only": true}))
	return h.Send(Endpoint, adaptertest.Message{ID: message("").ID, Parts: []adaptertest.Part{{Content: []byte("x")}}})
}

func wantClean(t *testing.T, report *adapterpb.Examination) {
	t.Helper()
	for _, step := range report.GetSteps() {
		Equal(t, step.GetProblem(), "")
	}
	Equal(t, report.GetWarnings(), "[]")
}
