package processes

import (
	"context"
	"sync"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/starts"
)

// RetryLogin lets an endpoint try a refused login once without waiting.
func (l *Launcher) RetryLogin(endpoint string) {
	if err := l.cfg.Logins.RequestRetry(endpoint); err != nil {
		l.cfg.Log.Warn("cannot request a login retry", "endpoint", endpoint, "error", err)
	}
}

// FollowStarts calls RetryLogin for each endpoint that an operator starts, until stop is called. It
// runs on standby nodes too, because a drill may have paused their logins.
func (l *Launcher) FollowStarts() (stop func(context.Context) error) {
	ctx, cancel := context.WithCancel(context.Background())
	var following sync.WaitGroup
	following.Go(func() { l.followStarts(ctx) })
	return func(context.Context) error {
		cancel()
		following.Wait()
		return nil
	}
}

func (l *Launcher) followStarts(ctx context.Context) {
	changes, stop := l.cfg.Ledger.Changes()
	defer stop()
	var known uint64
	for {
		var started []string
		l.cfg.Ledger.View(func(s *pb.State) {
			started = append(starts.Ports(s, known), starts.Locations(s, known)...)
			known = ledger.LastEvent(s)
		})
		for _, name := range started {
			l.RetryLogin(name)
		}
		select {
		case <-changes:
		case <-ctx.Done():
			return
		}
	}
}
