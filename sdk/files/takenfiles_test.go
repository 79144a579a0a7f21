package files_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

func TestTakenTemporaryFilePausesThePort(t *testing.T) {
	for _, after := range []string{"sync", "stat", "rename"} {
		for _, takesAgain := range []bool{false, true} {
			m, next := newMessage(t, "order"), newMessage(t, "next")
			race.Synctest(t, func(t *testing.T) {
				p := &process{memory: newMemory()}
				p.intercept = func(call, _ string, do func() error) error {
					if call == after {
						defer clear(p.files)
					}
					return do()
				}
				k := p.open(t, files.Port{})
				if err := deliver(t, k, m); (err == nil) != (after == "rename") {
					t.Fatalf("taken after %s: got %v", after, err)
				}
				p.intercept = nil
				for range 2 {
					if err := deliver(t, k, next); !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "empty marker") || len(p.files) != 1 {
						t.Fatalf("taken after %s: got %v with files %q, want a pause and one test file", after, err, p.names())
					}
				}
				if takesAgain {
					clear(p.files)
				}
				for range 2 {
					time.Sleep(time.Minute)
					if err := deliver(t, k, next); (err != nil) != takesAgain || slices.ContainsFunc(p.names(), isTemporary) {
						t.Errorf("taken after %s, again %v: got %v with files %q", after, takesAgain, err, p.names())
					}
				}
			})
		}
	}
}

func TestQuarantinedUploadDoesNotPauseThePort(t *testing.T) {
	p := &process{memory: newMemory()}
	k, m := p.open(t, files.Port{}), newMessage(t, "virus")
	receipt := mustStage(t, k, m)
	staged, _ := stagedFiles(t, p.memory)
	delete(p.files, staged)
	if _, err := k.Publish(t.Context(), m, receipt, false); !sdk.IsPermanent(err) {
		t.Errorf("got %v, want a permanent error", err)
	}
	_, err := k.Abort(t.Context(), receipt)
	if err = errors.Join(err, deliver(t, k, newMessage(t, "order"))); err != nil {
		t.Error(err)
	}
}
