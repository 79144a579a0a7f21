package groups

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

const (
	// A host's adapter gets exitBurst events on each node, and then one per exitEventEvery.
	exitBurst      = 5
	exitEventEvery = time.Minute
	exitFlushEvery = 500 * time.Millisecond
)

// exitLog turns unplanned process exits into events. Exits that exceed the rate, or happen while the
// ledger is unavailable, are combined into the next event. The zero value is ready to use.
type exitLog struct {
	mu        sync.Mutex
	byHandler map[handlerID]unreportedExits
}

type unreportedExits struct {
	count int
	last  error
	limit *rate.Limiter
}

// add records an exit. It does not block.
func (l *exitLog) add(id handlerID, cause error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byHandler == nil {
		l.byHandler = map[handlerID]unreportedExits{}
	}
	e, known := l.byHandler[id]
	if !known {
		e.limit = rate.NewLimiter(rate.Every(exitEventEvery), exitBurst)
	}
	e.count++
	e.last = cause
	l.byHandler[id] = e
}

// flush passes the events that are due to record. It must not be called concurrently.
func (l *exitLog) flush(node string, now time.Time, record func(host, text string) error) {
	l.mu.Lock()
	all := maps.Clone(l.byHandler)
	l.mu.Unlock()
	for id, e := range all {
		if e.count == 0 || e.limit.TokensAt(now) < 1 {
			continue
		}
		text := fmt.Sprintf("host %s on %s: %v", id.host, node, e.last)
		if e.count > 1 {
			text = fmt.Sprintf("host %s on %s: %d exits; the last: %v", id.host, node, e.count, e.last)
		}
		if record(id.host, ledger.TruncateNote(mask.Text(text))) == nil {
			e.limit.AllowN(now, 1)
			l.reported(id, e.count)
		}
	}
}

func (l *exitLog) reported(id handlerID, count int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.byHandler[id]
	e.count -= count
	l.byHandler[id] = e
}

// reportExits records the events for exits until ctx is done.
func (gs *Groups) reportExits(ctx context.Context) {
	pause.Every(ctx, exitFlushEvery, func() {
		gs.exits.flush(gs.cfg.Node, time.Now(), func(host, text string) error {
			return gs.cfg.Peers.NoteAbout(ctx, ledger.NoteExited, &pb.Subject{Kind: "host", Name: host}, text)
		})
	})
}
