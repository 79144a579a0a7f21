// Package slots limits how many tests run nodes at a time, across all of a user's test processes on
// the machine. A slot is a locked file, so a killed process frees its slots.
package slots

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/filelock"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/solo"
)

// Clusters mostly wait, so there are more slots than cores.
var machine = &pool{
	dir:     filepath.Join(os.TempDir(), fmt.Sprint("fairlead-test-slots-", os.Getuid())),
	size:    2 * runtime.NumCPU(),
	timeout: 15 * time.Minute,
}

// Take waits for a slot, and holds it until the test ends. One slot serves all the clusters of a
// test and its subtests, because tests that waited for a second one could block each other.
func Take(t testing.TB) {
	t.Helper()
	machine.take(t)
}

type pool struct {
	dir     string
	size    int
	timeout time.Duration
	holders sync.Map // the names of this process's tests that have a slot
}

func (p *pool) take(t testing.TB) {
	t.Helper()
	if p.holds(t.Name()) {
		return
	}
	var slot *os.File
	var err error
	ended := await.Every(t.Context(), 100*time.Millisecond, p.timeout, func() bool {
		slot, err = p.lockAny()
		return !errors.Is(err, filelock.ErrHeld)
	})
	if !ended {
		solo.Retry(t, fmt.Errorf("other tests held all %d slots in %s for %v", p.size, p.dir, p.timeout))
	}
	if err != nil {
		t.Fatalf("take a slot: %v", err)
	}
	p.holders.Store(t.Name(), true)
	t.Cleanup(func() {
		p.holders.Delete(t.Name())
		slot.Close()
	})
}

// holds reports whether the test or one of its parents has a slot.
func (p *pool) holds(test string) bool {
	if _, ok := p.holders.Load(test); ok {
		return true
	}
	i := strings.LastIndex(test, "/")
	return i >= 0 && p.holds(test[:i])
}

// lockAny returns a free slot, or filelock.ErrHeld.
func (p *pool) lockAny() (*os.File, error) {
	if err := os.MkdirAll(p.dir, 0o700); err != nil {
		return nil, err
	}
	for i := range p.size {
		slot, err := os.OpenFile(filepath.Join(p.dir, strconv.Itoa(i)), os.O_CREATE|os.O_RDWR, 0o600)
		if err != nil {
			return nil, err
		}
		if err = filelock.Try(slot); err == nil {
			return slot, nil
		}
		slot.Close()
		if !errors.Is(err, filelock.ErrHeld) {
			return nil, err
		}
	}
	return nil, filelock.ErrHeld
}
