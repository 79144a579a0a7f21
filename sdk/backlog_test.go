package sdk

import (
	"context"
	"errors"
	"fmt"
	"slices"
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
