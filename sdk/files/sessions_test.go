package files

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/sdk"
)

// onlySession is the session of a server that allows one.
type onlySession struct {
	FileSystem
	taken atomic.Bool
}

func (s *onlySession) Close() error {
	s.taken.Store(false)
	return nil
}

func TestIdleSessionYieldsToAnotherHost(t *testing.T) {
	for _, refusal := range []error{ErrTooManyClients, sdk.LoginRefused(errors.New("530 Login incorrect"))} {
		t.Setenv("FAIRLEAD_LOGINS", t.TempDir())
		race.Synctest(t, func(t *testing.T) {
			session := new(onlySession)
			dial := func(context.Context) (FileSystem, error) {
				if session.taken.Swap(true) {
					return nil, refusal
				}
				return session, nil
			}
			// Pools without an account name share only the node's records, as separate hosts do.
			limits := Limits{Connections: 1, Shared: 1, Login: sdk.Account{Secret: "right"}}
			location, port := NewConnections(dial, limits), NewConnections(dial, limits)
			defer location.Close()
			defer port.Close()
			use := func(c *Connections, want bool) {
				t.Helper()
				b, err := c.Acquire(t.Context())
				if (err == nil) != want {
					t.Fatalf("got the error %v, want a session: %v", err, want)
				}
				if err == nil {
					b.Release()
				}
			}
			use(location, true)
			use(port, false)
			time.Sleep(2*sweepEvery + disconnectLag)
			use(location, true) // a poll before the port's retry must not keep the session
			time.Sleep(sweepEvery)
			use(port, true)
		})
	}
}
