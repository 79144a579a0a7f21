package files_test

import (
	"errors"
	"io"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// syncingServer records its calls, and returns syncErr when a directory is synced.
type syncingServer struct {
	calls   []string
	syncErr error
}

func (s *syncingServer) open(t *testing.T, port files.Port) stagingSink {
	p := &process{memory: newMemory(), renameStyle: both, intercept: func(call, _ string, do func() error) error {
		s.calls = append(s.calls, call)
		if call == "syncdir" {
			return s.syncErr
		}
		return do()
	}}
	port.SyncsAfterRename = true
	return p.open(t, port)
}

func (s *syncingServer) hasSyncedLastRename() bool {
	calls := slices.DeleteFunc(slices.Clone(s.calls), func(call string) bool { return call != "rename" && call != "syncdir" })
	return slices.Contains(calls, "rename") && calls[len(calls)-1] == "syncdir"
}

func TestFileIsConfirmedOnlyAfterItsRenameIsSynced(t *testing.T) {
	s := &syncingServer{syncErr: io.ErrUnexpectedEOF}
	k, m := s.open(t, files.Port{}), newMessage(t, "order")
	receipt := mustStage(t, k, m)
	for _, repeated := range []bool{false, true} {
		if _, err := k.Publish(t.Context(), m, receipt, repeated); err == nil || sdk.IsNotSent(err) {
			t.Fatalf("got %v while the sync fails, want a message that may have arrived", err)
		}
	}
	s.syncErr = nil
	if got, err := k.Publish(t.Context(), m, receipt, true); err != nil || got.Arrival != sdk.Arrived || !s.hasSyncedLastRename() {
		t.Errorf("got %+v (%v) after the calls %q", got, err, s.calls)
	}
}

func TestProbeSyncsTheFileThatItFinds(t *testing.T) {
	s := &syncingServer{syncErr: io.ErrUnexpectedEOF}
	k, m := s.open(t, files.Port{}), newMessage(t, "order")
	if err := k.Send(t.Context(), m); err == nil {
		t.Fatal("the send succeeded without a sync")
	}
	if got, err := k.Probe(t.Context(), m); err == nil {
		t.Errorf("got %v while the sync fails", got)
	}
	s.syncErr = nil
	if got, err := k.Probe(t.Context(), m); err != nil || got != sdk.Arrived {
		t.Errorf("got %v (%v), want arrived", got, err)
	}
}

// A marker without its staged file proves delivery, so a power cut must not undo the rename to that name.
func TestRenameToTheStagedNameIsSynced(t *testing.T) {
	s := &syncingServer{}
	m := newMessage(t, "order")
	m.Attempted = true
	mustStage(t, s.open(t, files.Port{OneTemporary: true}), m)
	if !s.hasSyncedLastRename() {
		t.Errorf("the receipt was issued after the calls %q", s.calls)
	}
}

func TestServerThatCannotSyncFailsNoDelivery(t *testing.T) {
	s := &syncingServer{syncErr: errors.ErrUnsupported}
	if err := s.open(t, files.Port{}).Send(t.Context(), newMessage(t, "order")); err != nil || !s.hasSyncedLastRename() {
		t.Errorf("got %v after the calls %q", err, s.calls)
	}
}
