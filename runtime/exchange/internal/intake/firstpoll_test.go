package intake

import (
	"errors"
	"testing"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestStatusShowsAnUnfinishedFirstPoll(t *testing.T) {
	s := newSimulation(t, false)
	if s.Status().NotPolled {
		t.Error("a source that never polls is reported as not polled")
	}
	for _, final := range []bool{false, true} {
		s.stateChanged(&adapterpb.EndpointState{State: adapterpb.EndpointState_POLLING})
		s.listed(&adapterpb.Listing{Final: final})
		if got := s.Status().NotPolled; got == final {
			t.Errorf("NotPolled is %t after a chunk with Final %t", got, final)
		}
	}
}

func TestStatusTellsANoteFromAnError(t *testing.T) {
	s := newSimulation(t, false)
	s.stateChanged(&adapterpb.EndpointState{State: adapterpb.EndpointState_IDLE, Error: &adapterpb.Error{Text: "no IDs"}})
	if got := s.Status(); got.Note != "no IDs" || got.LastError != "no IDs" {
		t.Errorf("got %+v, want the note in both fields", got)
	}
	s.Progress.SetError(errors.New("cannot read"))
	if got := s.Status().Note; got != "" {
		t.Errorf("got the note %q after an error", got)
	}
}

func TestNoteLastsUntilTheHandlerWithdrawsIt(t *testing.T) {
	s := newSimulation(t, false)
	noted := &adapterpb.EndpointState{State: adapterpb.EndpointState_IDLE, Error: &adapterpb.Error{Text: "no IDs"}}
	s.stateChanged(noted)
	for _, want := range []struct {
		state           adapterpb.EndpointState_State
		note, lastError string
	}{
		{adapterpb.EndpointState_POLLING, "no IDs", "no IDs"},
		{adapterpb.EndpointState_STOPPED, "no IDs", ""},
		{adapterpb.EndpointState_IDLE, "", ""},
	} {
		s.stateChanged(&adapterpb.EndpointState{State: want.state})
		if got := s.Status(); got.Note != want.note || got.LastError != want.lastError {
			t.Errorf("got the note %q and the error %q, want %+v", got.Note, got.LastError, want)
		}
	}
	s.stateChanged(noted)
	s.Attached()
	if got := s.Status().Note; got != "" {
		t.Errorf("a new handler inherits the note %q", got)
	}
}

func TestAnItemsErrorDoesNotHideTheSourcesFailure(t *testing.T) {
	s := newSimulation(t, false)
	s.stateChanged(&adapterpb.EndpointState{State: adapterpb.EndpointState_BACKING_OFF, Error: &adapterpb.Error{Text: "connection refused"}})
	s.Progress.Note("order.edi", errors.New("not listed yet"))
	if got := s.Status().LastError; got != "connection refused" {
		t.Errorf("during the outage, got the error %q", got)
	}
	s.stateChanged(&adapterpb.EndpointState{State: adapterpb.EndpointState_IDLE})
	s.Progress.Note("order.edi", errors.New("permission denied"))
	if got := s.Status().LastError; got != "permission denied" {
		t.Errorf("after the outage, got the error %q", got)
	}
}
