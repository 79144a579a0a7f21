package natsjs

import (
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// beatsPerAckWait is the minimum number of heartbeats per ack_wait.
const beatsPerAckWait = 3

// heartbeats is the set of messages that need heartbeats (in-progress acks), without which the
// broker would redeliver them.
type heartbeats struct {
	mu   sync.Mutex
	held map[*delivery]struct{}
}

func (b *heartbeats) add(d *delivery) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.held == nil {
		b.held = map[*delivery]struct{}{}
	}
	b.held[d] = struct{}{}
}

func (b *heartbeats) remove(d *delivery) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.held, d)
}

// due returns the messages whose last heartbeat is at least d old.
func (b *heartbeats) due(now bootclock.Time, d time.Duration) []*delivery {
	b.mu.Lock()
	defer b.mu.Unlock()
	var out []*delivery
	for one := range b.held {
		if now.Sub(bootclock.Time(one.lastBeat.Load())) >= d {
			out = append(out, one)
		}
	}
	return out
}

// beat sends heartbeats for the session's messages until the session ends.
func (ses *session) beat() {
	// Tick twice as often as needed, because messages arrive between ticks.
	every := max(ses.ackWait/beatsPerAckWait/2, time.Millisecond)
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	for {
		select {
		case <-ses.over.Done():
			return
		case <-ticker.C:
			for _, d := range ses.beats.due(bootclock.Now(), every) {
				d.beat()
			}
		}
	}
}

// beat sends one heartbeat, unless stopBeat was called.
func (d *delivery) beat() {
	d.beatMu.Lock()
	defer d.beatMu.Unlock()
	if d.beatStopped {
		return
	}
	now := bootclock.Now()
	// While the connection is down, the publish fails immediately and is not retried.
	if err := d.ses.c.nc.Publish(d.msg.Reply, []byte(ackProgress)); err == nil {
		d.lastBeat.Store(int64(now))
	}
}

// stopBeat stops the heartbeats and waits for one in progress. It is idempotent.
func (d *delivery) stopBeat() {
	d.beatMu.Lock()
	d.beatStopped = true
	d.beatMu.Unlock()
	d.ses.beats.remove(d)
}
