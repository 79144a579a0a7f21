package popd

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

type mail struct {
	uidl    string
	content []byte
}

// maildrop holds the account's messages. The zero value is empty.
type maildrop struct {
	mu     sync.Mutex
	list   []mail
	next   int
	locked bool
	opened time.Time // time of the latest login
	// freedCh is closed when the session that holds the lock ends; nil if no session holds it.
	freedCh chan struct{}
}

func (d *maildrop) deliver(content []byte) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.next++
	m := mail{uidl: fmt.Sprintf("popd%08x", d.next), content: slices.Clone(content)}
	d.list = append(d.list, m)
	return m.uidl
}

func (d *maildrop) lock() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.locked {
		return false
	}
	d.locked = true
	return true
}

// lockWait is how long a login waits for another session to end. A client that closes its
// connection and logs in again can be faster than the goroutine that serves its old session.
const lockWait = 500 * time.Millisecond

// open locks the maildrop for a login. early reports that the previous login was less than delay ago.
func (d *maildrop) open(delay time.Duration) (opened, early bool) {
	d.mu.Lock()
	freedCh := d.freedCh
	d.mu.Unlock()
	if freedCh != nil {
		select {
		case <-freedCh:
		case <-time.After(lockWait):
		}
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	switch {
	case now.Sub(d.opened) < delay:
		return false, true
	case d.locked:
		return false, false
	}
	d.locked, d.opened, d.freedCh = true, now, make(chan struct{})
	return true, false
}

func (d *maildrop) unlock() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.locked = false
	if d.freedCh != nil {
		close(d.freedCh)
		d.freedCh = nil
	}
}

func (d *maildrop) isLocked() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.locked
}

// snapshot returns the messages that a session sees for its lifetime.
func (d *maildrop) snapshot() []mail {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.list)
}

func (d *maildrop) has(uidl string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.ContainsFunc(d.list, func(m mail) bool { return m.uidl == uidl })
}

func (d *maildrop) remove(uidl string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	before := len(d.list)
	d.list = slices.DeleteFunc(d.list, func(m mail) bool { return m.uidl == uidl })
	return len(d.list) < before
}

func (d *maildrop) count() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.list)
}

func (d *maildrop) mails() [][]byte {
	d.mu.Lock()
	defer d.mu.Unlock()
	out := make([][]byte, len(d.list))
	for i, m := range d.list {
		out[i] = slices.Clone(m.content)
	}
	return out
}
