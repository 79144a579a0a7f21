// Package nettest helps to test adapters against servers that stall or are unreachable.
package nettest

import (
	"errors"
	"io"
	"reflect"
	"strconv"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/sdk"
)

// StallTimeout is the endpoint timeout for a test in which one reply times out and the others must
// not, even on a busy machine.
const StallTimeout = "5s"

// ReservedAddress returns a loopback address that refuses connections until the test listens on it.
func ReservedAddress(t testing.TB) string {
	t.Helper()
	port, release, err := freeport.Take(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return "127.0.0.1:" + strconv.Itoa(port)
}

// IsConnectFailed reports whether the runtime will see err as marked by [sdk.ConnectFailed].
func IsConnectFailed(err error) bool {
	mark := reflect.TypeOf(sdk.ConnectFailed(io.EOF)) // the type is not exported
	return sdk.IsDisconnected(err) && errors.As(err, reflect.New(mark).Interface())
}

// Subtests runs subtests that wait for a timeout all at once, regardless of -parallel.
type Subtests struct{ running sync.WaitGroup }

// Run starts a subtest, which must not call t.Parallel.
func (s *Subtests) Run(t *testing.T, name string, test func(*testing.T)) {
	s.running.Go(func() { t.Run(name, test) })
}

// Wait waits for the subtests. Call it before the parent test returns.
func (s *Subtests) Wait() { s.running.Wait() }
