package sdk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/neterr"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// connectionCheckTimeout is the timeout for CheckConnection.
const connectionCheckTimeout = 30 * time.Second

// ConnectionChecker is a Sink that can test its destination without sending a message. The runtime
// uses the result to distinguish a bad message from an outage, which uses up no retry attempts.
type ConnectionChecker interface {
	Sink
	// CheckConnection makes a round trip to the destination and tests what every message needs, such
	// as the login. It must leave nothing that a consumer could take.
	//
	// It is called after a send, publish or probe has failed with a plain error, one call at a time and
	// within max_in_flight. After an error, nothing is sent until a check passes, so it must not fail
	// for lack of a permission that sending does not need. Return [errors.ErrUnsupported] if the
	// endpoint cannot be tested. The timeout is 30 seconds.
	//
	// It is also called while the port is down and has no message to try, and, without a lease, to
	// examine a sink that is not an [Examiner].
	CheckConnection(ctx context.Context) error
}

// Unanswered marks a plain send error for which the destination gave no answer. The message may
// have arrived. It is sent again before the retry interval only if staging or a probe shows that this
// is harmless. Errors that wrap a standard timeout or a broken connection need no mark.
func Unanswered(err error) error {
	if err == nil {
		return nil
	}
	return &kindError{kind: kindRetryable, err: err, unanswered: true}
}

// Interrupted is like [Unanswered], for a protocol whose clients repeat unconfirmed transfers once they
// have reconnected, such as a broker's. The runtime then applies in_doubt without waiting for the retry
// interval, as after a failover. Do not use it for a request that makes the server act, such as an order.
func Interrupted(err error) error {
	if err == nil {
		return nil
	}
	return &kindError{kind: kindRetryable, err: err, unanswered: true, interrupted: true}
}

// IsUnanswered reports whether err is a plain error that is marked by [Unanswered] or needs no mark.
func IsUnanswered(err error) bool {
	if marked, ok := errors.AsType[*kindError](err); ok {
		return marked.unanswered
	}
	if e, ok := errors.AsType[net.Error](err); ok && e.Timeout() {
		return true
	}
	for _, broken := range []error{io.EOF, io.ErrUnexpectedEOF, net.ErrClosed, neterr.ErrReset, neterr.ErrBroken} {
		if errors.Is(err, broken) {
			return true
		}
	}
	return false
}

// ConnectFailed marks a failed dial or login as [Disconnected], and declares that no message played
// a part in it. It counts as a failed connection check, so it never uses up an attempt, even while
// other messages arrive. Unlike [Unreached], it keeps the full backoff.
func ConnectFailed(err error) error {
	if err == nil {
		return nil
	}
	return &checkedError{Disconnected(err), adapterpb.Error_CHECK_FAILED}
}

// checkedError is a send error together with the result of the connection check that followed it.
type checkedError struct {
	error
	result adapterpb.Error_Check
}

func (e *checkedError) Unwrap() error { return e.error }

// connectionState holds the result of a port's latest connection check.
type connectionState struct {
	failing atomic.Bool
	checks  atomic.Uint64 // finished so far

	mu   sync.Mutex // held during a check
	last error
}

// check calls f, or shares the result of a check in progress, because sends tend to fail together.
func (c *connectionState) check(f func() error) error {
	before := c.checks.Load()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.checks.Load() == before {
		c.last = f()
		c.failing.Store(c.last != nil && !errors.Is(c.last, errors.ErrUnsupported))
		c.checks.Add(1)
	}
	return c.last
}

func (p *port) checkConnection() error {
	checker, ok := p.sink.(ConnectionChecker)
	if !ok {
		return errors.ErrUnsupported
	}
	return p.connection.check(func() error {
		return p.callUnlessThrottled(p.s.accepting, "check the connection", connectionCheckTimeout, checker.CheckConnection)
	})
}

func (p *port) checksConnection() bool {
	_, ok := p.sink.(ConnectionChecker)
	return ok
}

// probeConnection answers the runtime's request for a connection check.
func (p *port) probeConnection(call uint64) {
	switch err := p.inSlot(p.s.accepting, p.checkConnection); {
	case err == nil:
		p.reportResult(nil)
		p.emit(probed(call, Arrived, nil))
	case errors.Is(err, errors.ErrUnsupported):
		p.emit(probed(call, Unknown, nil))
	default:
		p.emit(probed(call, Unknown, err))
	}
}

// requireConnection repeats the connection check if the last one failed. Testing the destination
// with a real message instead could leave that message in doubt.
func (p *port) requireConnection() error {
	if !p.connection.failing.Load() {
		return nil
	}
	err := p.checkConnection()
	switch {
	case err == nil, errors.Is(err, errors.ErrUnsupported):
		return nil
	case IsUnanswered(err):
		err = Unreached(err)
	case !IsDisconnected(err):
		err = Disconnected(err)
	}
	return &checkedError{err, adapterpb.Error_CHECK_FAILED}
}

// needsCheck reports whether a send error could be caused by either the destination or the message.
func needsCheck(err error) bool { return err != nil && kindOf(err) == kindRetryable }

// withCheck adds the result of a connection check to a send error, if it needs one.
func (p *port) withCheck(err error) error {
	if !needsCheck(err) {
		return err
	}
	switch failed := p.checkConnection(); {
	case failed == nil:
		return &checkedError{err, adapterpb.Error_CHECK_PASSED}
	case errors.Is(failed, errors.ErrUnsupported):
		return err
	default:
		return &checkedError{fmt.Errorf("%w; the connection check failed too: %v", err, failed), adapterpb.Error_CHECK_FAILED}
	}
}
