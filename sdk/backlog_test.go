package sdk

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

type countingSource struct{ count atomic.Int64 }

func (*countingSource) Close() error { return nil }

func (*countingSource) Run(ctx context.Context, _ Deliver) error {
	<-ctx.Done()
	return ctx.Err()
}

func (s *countingSource) Backlog(context.Context) (Backlog, error) {
	if s.count.Load() < 0 {
		return Backlog{}, errors.New("no permission")
	}
	return Backlog{Count: s.count.Load()}, nil
}

func TestBacklogIsReportedWhenItChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		src := &countingSource{}
		r := newSide(t, Adapter{Receive: Pushed(func(context.Context, struct{}, Env) (PushedSource, error) { return src, nil })}, 1, "in")
		r.lease(time.Hour)
		for _, count := range []int64{0, 7, 7, -5, 3, 99} {
			r.pause(count == 99)
			synctest.Wait()
			src.count.Store(count)
			time.Sleep(2 * idleCountInterval)
		}
		var got []int64
		for _, b := range all(r, (*adapterpb.FromAdapter).GetBacklog) {
			got = append(got, b.GetCount())
		}
		if want := []int64{0, 7, -1, 3}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		r.end()
	})
}

// prefetchingSource fetches three messages, and leaves ten at its broker.
type prefetchingSource struct{}

func (prefetchingSource) Close() error { return nil }

func (prefetchingSource) Run(ctx context.Context, deliver Deliver) error {
	var deliveries sync.WaitGroup
	for _, key := range []string{"a", "b", "c"} {
		deliveries.Go(func() {
			_, _ = deliver(ctx, Delivery{
				Item:   Item{Key: key, Size: -1},
				Open:   func(context.Context) (*Content, error) { return nil, errors.ErrUnsupported },
				Settle: func(context.Context, Verdict) error { return nil },
			})
		})
	}
	deliveries.Wait()
	return ctx.Err()
}

func (prefetchingSource) Backlog(context.Context) (Backlog, error) {
	return Backlog{Count: 10, OnlyUnfetched: true}, nil
}

func TestBacklogIncludesWhatIsFetchedButNotOffered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newSide(t, Adapter{Receive: Pushed(func(context.Context, struct{}, Env) (PushedSource, error) { return prefetchingSource{}, nil })}, 1, "in")
		r.lease(time.Hour)
		time.Sleep(idleCountInterval)
		if got := all(r, (*adapterpb.FromAdapter).GetBacklog); len(got) != 1 || got[0].GetCount() != 12 {
			t.Errorf("got %v, want a count of 12 beside the one offer", got)
		}
		r.end()
	})
}

func TestWarningsWithDifferentCodesAreIndependent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var env Env
		r := newSide(t, Adapter{Receive: Pushed(func(_ context.Context, _ struct{}, e Env) (PushedSource, error) {
			env = e
			return &countingSource{}, nil
		})}, 1, "in")
		r.lease(time.Hour)
		synctest.Wait()
		env.WarnAbout("key", "expires")
		env.WarnAbout("disk", "full")
		env.WarnAbout("key", "")
		synctest.Wait()
		var got []string
		for _, s := range all(r, (*adapterpb.FromAdapter).GetEndpointState) {
			got = append(got, s.GetError().GetCode()+"="+s.GetError().GetText())
		}
		if want := "[key=expires disk,key=expires; also, full disk=full]"; fmt.Sprint(got) != want {
			t.Errorf("got %v, want %s", got, want)
		}
		r.end()
	})
}
