package simulation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
)

// work is a running group. It consists of a plugin, which is a separate process that checks the
// lease before every effect, and the runtime's part, which commits fates.
type work struct {
	p      *process
	n      *node
	w      *world
	tenure ownership.Tenure
	failed chan string
	idle   chan struct{} // closed when the plugin has no work left
	ids    map[string]string
	last   string // the last settled item, whose fate is to be forgotten

	// The world's lock guards the following fields.
	deadline bootclock.Time // as last sent to the plugin
	draining bool
	ended    bool
	gone     chan struct{} // closed when ended is set
	acted    time.Duration // time of the last action
}

var _ ownership.Work = (*work)(nil)

// begin is called by the lease holder.
func (p *process) begin(t ownership.Tenure, lease *ownership.Lease) ownership.Work {
	p.n.pass(beforeBegin)
	alive := p.gate() // the process may be frozen between its decision and this call
	k := &work{
		p: p, n: p.n, w: p.n.w, tenure: t, failed: make(chan string, 1), ids: map[string]string{},
		idle: make(chan struct{}), gone: make(chan struct{}), deadline: p.deadline(lease),
	}
	if t.Group == ownership.Local || !alive {
		k.ended = true
		close(k.idle)
		close(k.gone)
		return k
	}
	k.w.check.begins(k)
	k.w.tasks.Go(func() { k.forwardLease(lease) })
	if k.w.plan.idle {
		close(k.idle)
	} else {
		k.w.tasks.Go(k.run)
	}
	return k
}

// forwardLease passes every extension of the lease to the plugin.
func (k *work) forwardLease(lease *ownership.Lease) {
	for {
		extended := lease.Extended()
		to := k.p.deadline(lease)
		if !k.p.gate() {
			return
		}
		k.w.mu.Lock()
		if to > k.deadline && !k.ended {
			k.deadline = to
			k.w.check.exclusiveLocked(k)
		}
		k.w.mu.Unlock()
		select {
		case <-extended:
		case <-k.gone:
			return
		case <-k.p.gone:
			return
		}
	}
}

// Kill implements ownership.Work.
func (k *work) Kill() error {
	if k.p.gate() {
		k.w.mu.Lock()
		k.endLocked()
		k.w.mu.Unlock()
	}
	return nil
}

// Drain implements ownership.Work.
func (k *work) Drain(ctx context.Context) error {
	if !k.p.gate() {
		return nil
	}
	k.w.mu.Lock()
	k.draining = true
	k.w.mu.Unlock()
	select {
	case <-k.idle:
	case <-ctx.Done():
	case <-k.gone:
	}
	return k.Kill()
}

// Failed implements ownership.Work.
func (k *work) Failed() <-chan string { return k.failed }

func (k *work) endLocked() {
	if k.ended {
		return
	}
	k.ended = true
	close(k.gone)
	k.n.works = slices.DeleteFunc(k.n.works, func(o *work) bool { return o == k })
	k.w.noteLocked("%s ends %s under %d", k.tenure.Incarnation, k.tenure.Group, k.tenure.Epoch)
}

// mayActLocked is the plugin's own check of its lease.
func (k *work) mayActLocked() bool {
	return !k.ended && k.w.sabotage.pluginClockLocked(k.n) < k.deadline
}

// act has an external effect if the plugin is alive and its lease is valid. No event can
// occur between the check and the effect.
func (k *work) act(what string, effect func()) bool {
	for k.n.machine.held() || k.n.plugins.held() {
		if !k.n.machine.wait(k.gone) || !k.n.plugins.wait(k.gone) {
			return false
		}
	}
	k.w.mu.Lock()
	defer k.w.mu.Unlock()
	if k.ended || !k.w.sabotage.ignoresLease() && !k.mayActLocked() {
		return false
	}
	k.w.check.actsLocked(k, what)
	effect()
	return true
}

// run is the plugin's loop. Without a lease, it does nothing until the runtime ends it or
// renews the lease. If the runtime is dead, the plugin ends with its lease.
func (k *work) run() {
	defer close(k.idle)
	for k.wait(8*time.Millisecond, 30*time.Millisecond) {
		k.w.mu.Lock()
		draining, orphan := k.draining, k.p.n.p != k.p && !k.mayActLocked() && !k.w.sabotage.ignoresLease()
		if orphan {
			k.endLocked()
		}
		k.w.mu.Unlock()
		if draining || orphan {
			return
		}
		var item string
		if k.act("poll", func() { item = k.w.items.nextLocked(k.tenure.Group) }) && item != "" {
			if !k.deliver(item) {
				return
			}
		}
	}
}

// wait waits for a random time, and reports whether the work continues.
func (k *work) wait(least, most time.Duration) bool {
	timer := time.NewTimer(span(k.w.draw(streamHandler, k.n.id, k.w.group(k.tenure.Group)), least, most))
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-k.gone:
		return false
	}
}

// deliver delivers an item from the source to the sink, beginning where an earlier owner or
// attempt stopped. It returns false if this work must not continue.
func (k *work) deliver(item string) bool {
	fate := k.fate(item)
	id, doubtful := k.ids[item], fate.GetState() == pb.Fate_INTENDED
	if id == "" {
		id = fate.GetMessageId()
	} else {
		doubtful = true // its attempt was interrupted
	}
	if id == "" {
		id = k.w.newID(k.tenure)
		intent := &pb.FateChange{Change: &pb.FateChange_Intend{Intend: &pb.Intend{MessageId: id, Ports: []string{"sink"}}}}
		if k.commit(change(item, intent)) != nil {
			return false
		}
	}
	k.ids[item] = id
	if s := fate.GetState(); s != pb.Fate_DELIVERED && s != pb.Fate_SETTLED {
		if doubtful { // the item may have been sent: ask the sink
			if !k.act("probe", func() { doubtful = k.w.items.arrivedLocked(id) }) || !k.wait(time.Millisecond, 3*time.Millisecond) {
				return true
			}
		}
		if !doubtful && !k.act("send", func() { k.w.items.sendLocked(k, item, id) }) {
			return true
		}
		k.n.pass(afterSend)
		done := &pb.FateChange{Change: &pb.FateChange_Delivered{Delivered: &pb.Delivered{Ports: []string{"sink"}}}}
		if k.commit(change(item, done)) != nil {
			return false
		}
	}
	if !k.act("settle", func() { k.w.items.settleLocked(k.tenure.Group, item) }) {
		return true
	}
	changes := []*pb.FateChange{change(item, &pb.FateChange{Change: &pb.FateChange_Settled{Settled: &pb.Settled{}}})}
	if k.last != "" {
		changes = append(changes, change(k.last, &pb.FateChange{Change: &pb.FateChange_Forget{Forget: &pb.Forget{}}}))
	}
	k.last = item
	return k.commit(changes...) == nil
}

// newID returns a new message ID.
func (w *world) newID(t ownership.Tenure) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ids++
	return fmt.Sprintf("message %d%s", w.ids, by(t.Incarnation, t.Epoch))
}

// by returns the part of a message ID that names its creator.
func by(incarnation string, epoch uint64) string {
	return fmt.Sprintf(" of %s under %d", incarnation, epoch)
}

func change(item string, c *pb.FateChange) *pb.FateChange {
	c.Key = item
	return c
}

func (k *work) fate(item string) (f *pb.Fate) {
	replica{k.p}.View(func(s *pb.State) {
		f = s.GetLocations()[location(k.tenure.Group)].GetFates()[item]
	})
	return f // fates are replaced, never modified
}

// commit proposes fate changes under this work's epoch, and retries until the outcome is known.
// The error is the ledger's rejection, or reports that this work has stopped.
func (k *work) commit(changes ...*pb.FateChange) error {
	for _, c := range changes {
		c.Location = location(k.tenure.Group)
	}
	batch := &pb.Command{Kind: &pb.Command_Fates{Fates: &pb.FateBatch{
		Group: k.tenure.Group, Incarnation: k.tenure.Incarnation, Epoch: k.tenure.Epoch, Changes: changes,
	}}}
	for {
		k.n.pass(beforeCommit)
		ctx, cancel := context.WithTimeout(k.p.ctx, ttl/2)
		index, err := k.p.proposeAt(ctx, batch)
		cancel()
		switch {
		case err == nil:
			k.w.check.committed(k, index)
			return nil
		case errors.Is(err, ledger.ErrFenced), errors.Is(err, ledger.ErrIllegal):
			k.w.note("%s under %d: %v", k.tenure.Incarnation, k.tenure.Epoch, err)
			return err
		case !k.wait(20*time.Millisecond, 50*time.Millisecond):
			return errDown
		}
	}
}
