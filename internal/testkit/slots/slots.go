// Package slots limits how many tests run nodes at a time, across all of a user's test processes on
// the machine. A slot is a locked file, so a killed process frees its slots.
package slots

import (
	"context"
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
	ctx, cancel := context.WithTimeout(t.Context(), p.timeout)
	defer cancel()
	slot, err := p.awaitSlot(ctx)
	if errors.Is(err, filelock.ErrHeld) {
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

// awaitSlot returns a locked slot, or filelock.ErrHeld if ctx ends first. Only the holder of the turn
// looks for one. Otherwise each package would pass its slot to its own next test, and starve the others.
func (p *pool) awaitSlot(ctx context.Context) (*os.File, error) {
	if err := os.MkdirAll(p.dir, 0o700); err != nil {
		return nil, err
	}
	turn, err := p.await(ctx, func() (*os.File, error) { return p.lock("turn") })
	if err != nil {
		return nil, err
	}
	defer turn.Close()
	return p.await(ctx, p.lockAny)
}

func (p *pool) await(ctx context.Context, lock func() (*os.File, error)) (file *os.File, err error) {
	await.Every(ctx, 50*time.Millisecond, p.timeout, func() bool {
		file, err = lock()
		return !errors.Is(err, filelock.ErrHeld)
	})
	return file, err
}

// lockAny returns a free slot, or filelock.ErrHeld.
func (p *pool) lockAny() (*os.File, error) {
	for i := range p.size {
		if slot, err := p.lock(strconv.Itoa(i)); !errors.Is(err, filelock.ErrHeld) {
			return slot, err
		}
	}
	return nil, filelock.ErrHeld
}

func (p *pool) lock(name string) (*os.File, error) {
	file, err := os.OpenFile(filepath.Join(p.dir, name), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := filelock.Try(file); err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}
