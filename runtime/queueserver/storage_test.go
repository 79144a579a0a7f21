package queueserver

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestRepeatedRecoveryKeepsTheOriginalReplicas(t *testing.T) {
	s := StorageIn(t.TempDir())
	store := func(stream string) error {
		return errors.Join(os.MkdirAll(s.StreamDir(stream), 0o700), os.MkdirAll(s.store().ClusterDir(), 0o700))
	}
	expect := func(when string, err error, want ...string) {
		t.Helper()
		found, readErr := s.Survivors()
		if err := errors.Join(err, readErr); err != nil || !slices.Equal(found.Streams, want) {
			t.Fatalf("%s: got %v, %v, want %v", when, found.Streams, err, want)
		}
	}
	first := Import{Generation: "1", Pending: true, Local: true}
	second := Import{Generation: "2", Pending: true, Local: true}
	expect("before the recovery", store("original"), "original")
	expect("during the import", errors.Join(s.enter(first), store("partial")), "original")
	expect("after a restart", s.enter(first), "original")
	expect("after another recovery", s.enter(second), "original")
	expect("after the import", errors.Join(store("imported"), s.FinishImport()), "imported")
	expect("with a ledger that lags", s.enter(second), "imported")
	expect("after another node's recovery", s.enter(Import{Generation: "3", Pending: true}))
	if aside, _ := filepath.Glob(Storage(s.path("replaced-*")).StreamDir("*")); len(aside) != 3 {
		t.Errorf("set aside %v, want all three stores", aside)
	}
}
