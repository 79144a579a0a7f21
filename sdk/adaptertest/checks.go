package adaptertest

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/fairlead-io/fairlead/sdk/internal/schemacheck"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// defaultSizes straddle the boundary between inline and spooled content.
var defaultSizes = []int{0, 1, inlineMax - 1, inlineMax, inlineMax + 1, 3 << 20}

// describes verifies the Describe and Check responses for one side.
func describes(t testing.TB, a subject, receive bool, properties any) *adapterpb.Description {
	t.Helper()
	h := connect(t, a)
	ctx, cancel := context.WithTimeout(t.Context(), defaultTimeout)
	defer cancel()
	d, err := h.client.Describe(ctx, &adapterpb.DescribeRequest{})
	if err != nil {
		t.Fatalf("describe: %v", err)
	}
	side := d.GetSend()
	if receive {
		side = d.GetReceive()
	}
	given := propertiesJSON(t, properties)
	schemacheck.Schema(t, side.GetSchema(), given)
	check := func(properties []byte) []*adapterpb.CheckResponse_Problem {
		return checkProperties(t, h, receive, properties)
	}
	if p := check(given); len(p) > 0 {
		t.Errorf("the adapter's Check rejected the case's properties: %v", p)
	}
	schemacheck.RejectsUnknown(t, side.GetSchema(), given, check)
	return d
}

func checkProperties(t testing.TB, h *Handler, receive bool, properties []byte) []*adapterpb.CheckResponse_Problem {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), defaultTimeout)
	defer cancel()
	r, err := h.client.Check(ctx, &adapterpb.CheckRequest{Receive: receive, Properties: properties})
	if err != nil {
		t.Fatalf("check: %v", err)
	}
	return r.GetProblems()
}

const (
	interfacesCheck = "lists its interfaces"
	interfacesDuty  = "The endpoint must open before it has a lease, so connect on first use."
)

// logInterfaces shows which interfaces the SDK has found.
func (h *Handler) logInterfaces() {
	h.t.Helper()
	found := h.ready.GetInterfaces()
	if len(found) == 0 {
		h.t.Skip(notApplicable + "the adapter does not report its interfaces")
	}
	h.t.Log(implements + strings.Join(found, ", "))
}

// noLeaks runs f and verifies that it leaks no goroutines.
func noLeaks(t testing.TB, timeout time.Duration, allowed []string, f func()) {
	t.Helper()
	opts := []goleak.Option{goleak.IgnoreCurrent()}
	for _, name := range allowed {
		opts = append(opts, goleak.IgnoreAnyFunction(name))
	}
	f()
	// In-process servers may take a while to notice a closed connection. Each call to Find waits
	// about half a second.
	deadline := time.Now().Add(orDefault(timeout, defaultTimeout))
	err := goleak.Find(opts...)
	for err != nil && time.Now().Before(deadline) {
		err = goleak.Find(opts...)
	}
	if err != nil {
		t.Errorf("goroutines are still running after the handler stopped: %v", err)
	}
}

// exitTimeout is how long an adapter process may take to exit after its session ends. After
// that, the runtime kills it.
const exitTimeout = 5 * time.Second

const endsDuty = "When the runtime closes the stream, close all endpoints, close your side of the stream, and exit with status 0."

// ends verifies that the process exits on its own when the runtime ends the session.
func (h *Handler) ends() {
	h.t.Helper()
	h.Drain()
	h.sendMu.Lock()
	_ = h.stream.CloseSend() // never fails
	h.sendMu.Unlock()
	t := time.NewTimer(exitTimeout)
	defer t.Stop()
	select {
	case <-h.receivedCh:
	case <-t.C:
		h.t.Fatalf("the adapter did not close its side of the stream within %s after the runtime did", exitTimeout)
	}
	h.process.HangUp()
	if code := h.WaitExit(); code != 0 {
		h.t.Errorf("exit status after the session ended is %d, want 0 (-1 means that the process had to be killed)", code)
	}
}

func settleMessage(key string) *adapterpb.ToAdapter {
	return &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Settle{Settle: &adapterpb.Settle{
		Location: location, Key: key, Verdict: adapterpb.Verdict_VERDICT_DELIVERED}}}
}

func sendMessage(call uint64, m *adapterpb.Message) *adapterpb.ToAdapter {
	return &adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Send{Send: &adapterpb.Send{
		Call: call, Port: port, Message: m}}}
}

func randomBytes(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // never fails
	return b
}

func names[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

func values[V any](m map[string]V) []V { return slices.Collect(maps.Values(m)) }

// head returns the first few bytes of b, quoted.
func head(b []byte) string { return fmt.Sprintf("%q", b[:min(len(b), 16)]) }
