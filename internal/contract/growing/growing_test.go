package growing

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestAwaitReturnsOnProgressOrEnd(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c := NewContent()
		go func() {
			time.Sleep(time.Second)
			c.Grow(10)
			time.Sleep(time.Second)
			c.Complete(15, []byte("sum"))
		}()
		for _, read := range []int64{0, 10} {
			s, err := c.Await(t.Context(), read)
			if err != nil || s.Available <= read {
				t.Fatalf("after %d bytes: %+v, %v", read, s, err)
			}
		}
		if s, err := c.Await(t.Context(), 15); err != nil || !s.Ended() || s.Broken != nil {
			t.Errorf("at the end: %+v, %v", s, err)
		}
	})
}

func TestBreakKeepsFirstReason(t *testing.T) {
	c, first := NewContent(), errors.New("the source is gone")
	if !c.Grow(1) || c.Grow(2) {
		t.Error("Grow must return true for the first call only")
	}
	c.Break(first)
	c.Break(errors.New("cancelled"))
	if s, err := c.Await(t.Context(), 2); err != nil || !errors.Is(s.Broken, first) || !s.Ended() {
		t.Errorf("got %+v, %v", s, err)
	}
}

func TestAwaitHonorsContext(t *testing.T) {
	stalled := errors.New("stalled")
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(stalled)
	if _, err := NewContent().Await(ctx, 0); !errors.Is(err, stalled) {
		t.Errorf("got %v, want the context's cause", err)
	}
}
