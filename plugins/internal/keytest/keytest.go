// Package keytest checks that keys survive a restart, for sources that cannot run the whole
// conformance kit: listeners, which keep no items, and the source of batches.
package keytest

import (
	"context"
	"io"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

const repeatInterval = 50 * time.Millisecond

// Run runs the kit's check that keys are the same in a new process.
func Run(t *testing.T, c adaptertest.SourceCase) {
	t.Helper()
	c.SecondProcess = true
	checks := adaptertest.SourceChecks(c)
	i := slices.IndexFunc(checks, func(c adaptertest.Check) bool { return c.Name == "keys are the same in a new process" })
	checks[i].Run(t)
}

// Repeat sends a request to a listener until the test ends, like a sender that gets no final answer.
func Repeat(t testing.TB, address, request string) {
	var sending sync.WaitGroup
	t.Cleanup(sending.Wait)
	sending.Go(func() {
		for pause.For(t.Context(), repeatInterval) {
			send(t.Context(), address, request)
		}
	})
}

// send returns when the listener answers or fails.
func send(ctx context.Context, address, request string) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	if _, err := io.WriteString(conn, request); err == nil {
		_, _ = conn.Read(make([]byte, 1))
	}
}
