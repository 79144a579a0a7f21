package sdk

import (
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A polled location's state is "backing off" if the last listing or any settle failed, "polling"
// during a listing, and "idle" otherwise.

func (l *polled) setPolling(on bool) {
	l.mu.Lock()
	l.polling = on
	l.mu.Unlock()
	l.refresh()
}

func (l *polled) setListErr(err error) {
	l.mu.Lock()
	l.listErr = err
	l.mu.Unlock()
	l.refresh()
}

// listed records the result of a listing.
func (l *polled) listed(err error) {
	l.mu.Lock()
	l.polling = false
	l.listErr = err
	l.mu.Unlock()
	l.refresh()
}

// noteSettle records the result of a settle attempt. A nil err clears the item's previous error.
func (l *polled) noteSettle(key string, err error) {
	l.mu.Lock()
	if err == nil {
		delete(l.settleErrs, key)
	} else {
		l.settleErrs[key] = err
	}
	l.mu.Unlock()
	l.refresh()
}

// failing reports whether the last listing failed.
func (l *polled) failing() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.listErr != nil
}

// refresh reports the current state. It holds reportMu throughout; otherwise the earlier of two
// concurrent calls could report last and leave a stale state.
func (l *polled) refresh() {
	l.reportMu.Lock()
	defer l.reportMu.Unlock()
	l.mu.Lock()
	state := adapterpb.EndpointState_IDLE
	err := l.listErr
	if err == nil {
		for _, err = range l.settleErrs {
			break
		}
	}
	switch {
	case err != nil:
		state = adapterpb.EndpointState_BACKING_OFF
	case l.polling:
		state = adapterpb.EndpointState_POLLING
	}
	l.mu.Unlock()
	if l.s.accepting.Err() == nil {
		l.reportLocked(state, err)
	}
}
