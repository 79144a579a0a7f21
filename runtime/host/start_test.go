package host

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func startWithLimits(handler Handler, precondition func(context.Context) error) (*Host, <-chan string) {
	failed := make(chan string, 1)
	return Start(Config{
		Name: "h", Ports: exchange.NewPorts(), Lease: &fakeLease{extended: make(chan struct{})}, Log: slog.New(slog.DiscardHandler),
		Handlers: []Handler{handler}, StartTimeout: 2 * time.Second, Precondition: precondition, Failed: func(why string) { failed <- why },
	}), failed
}

func TestStartTimeoutCountsAsARestart(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		began := time.Now()
		h, failed := startWithLimits(Handler{Start: func(ctx context.Context, _ []Endpoint, _ func(*adapterpb.FromAdapter)) (Process, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}}, nil)
		defer h.Kill()
		if why := <-failed; !strings.Contains(why, "within 2s (start_timeout)") || time.Since(began) != 4*time.Second+minBackoff {
			t.Errorf("failed after %v: %s", time.Since(began), why)
		}
	})
}

func TestPreconditionDelaysTheStartWithoutFailing(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		var holds atomic.Bool
		l := &launcher{fail: func(n int) error { holds.Store(n > 1); return nil }} // it fails again during the first launch
		h, failed := startWithLimits(Handler{Start: l.launch}, func(context.Context) error {
			if holds.Load() {
				return nil
			}
			return errors.New("no mount")
		})
		defer h.Kill()
		for launches, want := range []string{"starting: no mount", "starting: no mount", "running: "} {
			time.Sleep(time.Minute)
			if s := h.States()[0]; s.State+": "+s.Error != want || len(l.times()) != launches || s.Restarts+len(failed) > 0 {
				t.Fatalf("state %+v after %d launches, want %q after %d", s, len(l.times()), want, launches)
			}
			holds.Store(true)
		}
	})
}
