package simulation

import "time"

// point is a critical moment in a node's work.
type point int

const (
	beforeRenewal  point = iota // the clock was read, the request is not sent yet
	afterRenewal                // the lease is granted, and the response is in flight
	beforeDecision              // the leader is about to propose its decision
	beforeBegin                 // the lease holder has decided to act, but nothing acts yet
	beforeCommit                // fates are about to be proposed
	afterSend                   // a message was sent, but the ledger does not know
	beforeRelease               // nothing acts any more, but the ledger does not know
	points
)

func (p point) String() string {
	return [...]string{"before a renewal", "after a renewal", "before a decision", "before a beginning",
		"before a commit", "after a sending", "before a release"}[p]
}

// trap strikes a node at a critical moment. The world's lock guards it.
type trap struct {
	n      *node
	at     point
	strike func()
	taken  bool
	sprung chan struct{} // closed after the strike
}

// pass is called at every critical moment.
func (n *node) pass(at point) {
	n.w.mu.Lock()
	t := n.w.trap
	if t == nil || t.n != n || t.at != at {
		n.w.mu.Unlock()
		return
	}
	n.w.trap, t.taken = nil, true
	n.w.noteLocked("%s is struck %v", n.name, at)
	n.w.mu.Unlock()
	t.strike()
	close(t.sprung)
}

// disarm reports whether the trap was never triggered.
func (w *world) disarm(t *trap) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.trap == t {
		w.trap = nil
	}
	return !t.taken
}

// trap strikes a node at a critical moment, if the node reaches one soon.
func (m *nemesis) trap() (func(), time.Duration) {
	n, lapse := m.victim(), m.lapse()
	t := &trap{n: n, at: point(m.rng.IntN(int(points))), sprung: make(chan struct{})}
	var mend func()
	switch m.rng.IntN(5) {
	case 0:
		t.strike = func() { n.crash(everything); m.w.changed("power of %s fails", n.name) }
		mend = func() { n.start(); m.w.changed("%s is up", n.name) }
	case 1:
		t.strike, mend = m.halter(n, "the runtime", &n.runtime)
	default:
		t.strike, mend = m.halter(n, "everything", &n.machine)
	}
	m.w.mu.Lock()
	m.w.trap = t
	m.w.mu.Unlock()
	return func() {
		select {
		case <-t.sprung:
		case <-time.After(ttl / 2):
			if m.w.disarm(t) {
				return
			}
			<-t.sprung
		}
		time.Sleep(lapse)
		mend()
	}, 0
}
