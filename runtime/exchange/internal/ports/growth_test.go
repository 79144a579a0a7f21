package ports

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/growing"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// mute is a handler that receives requests and never replies.
type mute struct {
	done chan struct{}
	mu   sync.Mutex
	last *adapterpb.ToAdapter
}

func (l *mute) Done() <-chan struct{} { return l.done }

func (l *mute) Send(_ context.Context, m *adapterpb.ToAdapter) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last = m
	return nil
}

func TestCanceledStreamingSendNotifiesPort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewLocal()
		l := &mute{done: make(chan struct{})}
		p.Attach(l, "a", Limits{Follows: true})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := p.Call(ctx, Request{Port: "a", Message: &Message{Id: "m"}, Growth: growing.NewContent()})
		if !errors.Is(err, ErrInterrupted) {
			t.Errorf("send: %v, want ErrInterrupted", err)
		}
		synctest.Wait()
		if got := l.last.GetGrowth().GetBroken(); got == "" {
			t.Errorf("the adapter's last message was %v, want a broken-content report", l.last)
		}
		close(l.done)
		p.Wait()
	})
}
