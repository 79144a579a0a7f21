package datadir

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

// Two machines that share a directory can each get the lock; see [Open].
func TestSecondMachineCannotUseSharedDirectory(t *testing.T) {
	path := filepath.Join(t.TempDir(), presenceName)
	race.Synctest(t, func(t *testing.T) {
		log := slog.New(slog.DiscardHandler)
		first, err := startPresence(t.Context(), path, log)
		if err != nil {
			t.Fatal(err)
		}
		var used *UsedError
		if _, err := startPresence(t.Context(), path, log); !errors.As(err, &used) || !strings.Contains(err.Error(), "its own data_dir") {
			t.Errorf("a second one: %v, want that the directory is in use", err)
		}
		if err := errors.Join(first.close(), first.close()); err != nil {
			t.Error(err)
		}
		if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("after its end the file is still there: %v", err)
		}
		// A dead node leaves the file unchanged.
		if err := os.WriteFile(path, []byte("a node on another machine\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		next, err := startPresence(t.Context(), path, log)
		if err != nil {
			t.Fatalf("after a dead one: %v", err)
		}
		if err := next.close(); err != nil {
			t.Error(err)
		}
	})
}

func TestConcurrentStartHasOneWinner(t *testing.T) {
	path := filepath.Join(t.TempDir(), presenceName)
	race.Synctest(t, func(t *testing.T) {
		results := make(chan error, 2)
		for range 2 {
			go func() {
				p, err := startPresence(context.Background(), path, slog.New(slog.DiscardHandler))
				if err == nil {
					t.Cleanup(func() { _ = p.close() })
				}
				results <- err
			}()
		}
		a, b := <-results, <-results
		if (a == nil) == (b == nil) {
			t.Errorf("%v and %v, want one of them to start", a, b)
		}
	})
}
