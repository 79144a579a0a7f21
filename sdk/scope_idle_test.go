package sdk

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestEveryWaiterLearnsThatAScopeIsIdle(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		ctx, cancel := context.WithCancelCause(t.Context())
		s := newRootScope(ctx, cancel, nil, nil)
		s.begin()
		returned := make(chan error, 2)
		for range cap(returned) {
			go func() { returned <- s.awaitIdle(ctx) }()
		}
		synctest.Wait()
		s.end()
		synctest.Wait()
		if len(returned) != cap(returned) {
			t.Errorf("%d of %d waiters have returned", len(returned), cap(returned))
		}
	})
}
