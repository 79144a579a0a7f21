package ports

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// sinkLink is a handler that confirms every send immediately.
type sinkLink struct {
	ports *Local
	mu    sync.Mutex
	sent  int
}

func (l *sinkLink) Done() <-chan struct{} { return nil }

func (l *sinkLink) Send(_ context.Context, m *adapterpb.ToAdapter) error {
	l.mu.Lock()
	l.sent++
	l.mu.Unlock()
	go l.ports.Handle(l, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Sent{Sent: &adapterpb.Sent{Call: m.GetSend().GetCall()}}})
	return nil
}

func TestRateLimitSurvivesHandlerRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ports := NewLocal()
		link := &sinkLink{ports: ports}
		limits := Limits{MaxInFlight: 8, Rate: 10}
		ports.Attach(link, "out", limits)
		began := time.Now()
		var sends sync.WaitGroup
		for i := range 50 {
			if i == 25 {
				sends.Wait()
				ports.Detach(link)
				ports.Attach(link, "out", limits)
			}
			sends.Go(func() {
				if _, err := ports.Call(t.Context(), Request{Port: "out", Message: &Message{Id: fmt.Sprint(i)}}); err != nil {
					t.Error(err)
				}
			})
		}
		sends.Wait()
		// The first ten are a burst; after that, ten per second.
		if took := time.Since(began); took < 3900*time.Millisecond || took > 4200*time.Millisecond || link.sent != 50 {
			t.Errorf("%d sends took %v", link.sent, took)
		}
	})
}

func TestReplyIncludesDestination(t *testing.T) {
	ports := NewLocal()
	ports.Attach(&sinkLink{ports: ports}, "out", Limits{Destination: 7})
	got, err := ports.Call(t.Context(), Request{Op: OpSend, Port: "out", Message: &Message{Id: "m"}})
	if err != nil || got.Destination != 7 || reply(got, nil).GetDestination() != 7 {
		t.Errorf("got %+v, %v, want destination 7, also for other nodes", got, err)
	}
}
