package slots

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/filelock"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// free counts the slots that another process could take.
func free(t *testing.T, p *pool) (n int) {
	t.Helper()
	for ; ; n++ {
		slot, err := p.lockAny()
		if errors.Is(err, filelock.ErrHeld) {
			return n
		}
		if err != nil {
			t.Fatal(err)
		}
		defer slot.Close()
	}
}

func TestOneSlotServesATestAndItsSubtests(t *testing.T) {
	p := &pool{dir: t.TempDir(), size: 3, timeout: await.Limit}
	t.Run("holder", func(t *testing.T) {
		p.take(t)
		p.take(t)
		t.Run("subtest", func(t *testing.T) {
			p.take(t)
			if got := free(t, p); got != 2 {
				t.Errorf("%d slots are free, want 2", got)
			}
		})
		if got := free(t, p); got != 2 {
			t.Errorf("%d slots are free after the subtest, want 2", got)
		}
	})
	if got := free(t, p); got != 3 {
		t.Errorf("%d slots are free after the test, want 3", got)
	}
}

func TestTakeWaitsForAFreeSlot(t *testing.T) {
	p := &pool{dir: t.TempDir(), size: 1, timeout: await.Limit}
	other, err := p.lockAny()
	if err != nil {
		t.Fatal(err)
	}
	released := make(chan struct{})
	time.AfterFunc(200*time.Millisecond, func() {
		close(released)
		other.Close()
	})
	p.take(t)
	select {
	case <-released:
	default:
		t.Error("took a slot that another holder had")
	}
}

func TestNewcomerDoesNotOvertakeAWaitingTest(t *testing.T) {
	p := &pool{dir: t.TempDir(), size: 1, timeout: await.Limit}
	waiting, err := p.lock("turn")
	if err != nil {
		t.Fatal(err)
	}
	defer waiting.Close()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := p.awaitSlot(ctx); !errors.Is(err, filelock.ErrHeld) {
		t.Errorf("got %v, want %v", err, filelock.ErrHeld)
	}
}
