package mailtest

import (
	"context"
	"maps"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"

	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// Within limits every wait in the mail adapters' tests.
const Within = 20 * time.Second

// With returns a copy of endpoint properties with overrides, given as alternating names and values.
func With(base map[string]any, pairs ...any) map[string]any {
	out := maps.Clone(base)
	for i := 0; i < len(pairs); i += 2 {
		out[pairs[i].(string)] = pairs[i+1]
	}
	return out
}

// WaitFor waits until a condition is true.
var WaitFor = await.Until

// Contains checks that err contains each of the substrings.
func Contains(t testing.TB, err error, parts ...string) {
	t.Helper()
	if err == nil {
		t.Fatalf("no error, want one with %q", parts)
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("error %q lacks %q", err, part)
		}
	}
}

// DialOnly returns a context whose dialers reach this test server for any address, so that the
// server can pass for a remote one.
func DialOnly(t testing.TB, server string) context.Context {
	return netconf.WithDial(t.Context(), func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, server)
	})
}
