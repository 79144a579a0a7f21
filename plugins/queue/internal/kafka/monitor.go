package kafka

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// monitor observes a client's connections. The client retries most failures internally and would
// otherwise report only a timeout.
type monitor struct {
	// longThrottle is the shortest throttle that is recorded.
	longThrottle time.Duration
	// produced counts the produce requests whose write has started, and unanswered those that got
	// no response.
	produced, unanswered atomic.Int64
	// throttleEnd is the end of the latest long throttle, or nil.
	throttleEnd atomic.Pointer[time.Time]
	// relogins is nil until the first login has succeeded.
	relogins atomic.Pointer[relogins]

	mu sync.Mutex
	// logins holds the mechanism of the login in progress, and failures the error of the last
	// connection attempt. Both are keyed by address.
	logins   map[string]string
	failures map[string]error
	// onLoginError, if set, is called when a login fails.
	onLoginError func(error)
}

var (
	_ kgo.HookBrokerConnect  = (*monitor)(nil)
	_ kgo.HookBrokerE2E      = (*monitor)(nil)
	_ kgo.HookBrokerThrottle = (*monitor)(nil)
)

func (b *broker) newMonitor() *monitor {
	return &monitor{longThrottle: b.cfg.Servers.Timeout / 4, logins: map[string]string{}, failures: map[string]error{}}
}

func (m *monitor) loginStarted(address, mechanism string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.logins[address] = mechanism
}

// restart forgets earlier failures and sets the function that is called when a login fails.
func (m *monitor) restart(onLoginError func(error)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.failures)
	m.relogins.Store(nil)
	m.onLoginError = onLoginError
}

// OnBrokerConnect implements kgo.HookBrokerConnect.
func (m *monitor) OnBrokerConnect(b kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	address := net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))
	m.relogins.Load().record(address, err)
	m.mu.Lock()
	defer m.mu.Unlock()
	mechanism := m.logins[address]
	delete(m.logins, address)
	if err == nil {
		delete(m.failures, address)
		return
	}
	if mechanism != "" {
		err = &loginError{mechanism, err}
		if m.onLoginError != nil {
			m.onLoginError(err)
		}
	}
	m.failures[address] = err
}

// explain adds a connection failure to err, if there is one.
func (m *monitor) explain(err error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	first := ""
	for address := range m.failures {
		if first == "" || address < first {
			first = address
		}
	}
	_, explained := errors.AsType[*net.OpError](err)
	if first == "" || explained || isCausedBy(err, m.failures[first]) {
		return err
	}
	return fmt.Errorf("%w (connect to %s: %w)", err, first, m.failures[first])
}

// OnBrokerE2E implements kgo.HookBrokerE2E.
func (m *monitor) OnBrokerE2E(_ kgo.BrokerMetadata, key int16, e2e kgo.BrokerE2E) {
	if key == int16(kmsg.Produce) && e2e.Err() != nil {
		m.unanswered.Add(1)
	}
}

// OnBrokerThrottle implements kgo.HookBrokerThrottle.
func (m *monitor) OnBrokerThrottle(_ kgo.BrokerMetadata, wait time.Duration, afterResponse bool) {
	if end := time.Now().Add(wait); afterResponse && wait >= m.longThrottle && end.After(m.throttledUntil()) {
		m.throttleEnd.Store(&end)
	}
}

// throttledUntil returns the end of the latest long throttle, or the zero time.
func (m *monitor) throttledUntil() time.Time {
	if end := m.throttleEnd.Load(); end != nil {
		return *end
	}
	return time.Time{}
}

// countingConn counts produce requests before they are written. Once closedCh is closed it writes
// none, so an unchanged count proves that a record was not sent and never will be.
type countingConn struct {
	net.Conn
	monitor  *monitor
	closedCh <-chan struct{}
}

// Write implements net.Conn. The client writes one whole request per call: its size, then its key.
func (c countingConn) Write(p []byte) (int, error) {
	if len(p) >= 6 && binary.BigEndian.Uint16(p[4:]) == uint16(kmsg.Produce) {
		c.monitor.produced.Add(1)
		select {
		case <-c.closedCh:
			return 0, net.ErrClosed
		default:
		}
	}
	return c.Conn.Write(p)
}
