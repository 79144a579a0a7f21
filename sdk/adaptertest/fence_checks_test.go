package adaptertest_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// twoStepClient makes a second request after each send and settle.
type twoStepClient struct {
	client
	// guard wraps that request's connection.
	guard func(context.Context, net.Conn) net.Conn
}

func (c twoStepClient) Send(ctx context.Context, m *sdk.Message) error {
	return c.finish(ctx, c.client.Send(ctx, m))
}

func (c twoStepClient) Settle(ctx context.Context, it sdk.Item) error {
	return c.finish(ctx, c.client.Settle(ctx, it))
}

func (c twoStepClient) finish(ctx context.Context, err error) error {
	if err != nil {
		return err
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", c.Address)
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := io.WriteString(c.guard(ctx, conn), "DEL marker\n"); err != nil {
		return err
	}
	return c.confirmed(conn, bufio.NewReader(conn))
}

// wantOutcome runs a check, which must report the problem, or pass if that is empty.
func wantOutcome(t *testing.T, checks []adaptertest.Check, name, problem string) {
	t.Helper()
	got := checks[slices.IndexFunc(checks, func(c adaptertest.Check) bool { return c.Name == name })].Try(t.Context())
	if got.Skipped != "" || (len(got.Problems) > 0) != (problem != "") || !strings.Contains(fmt.Sprint(got.Problems), problem) {
		t.Errorf("%s: got %+v, want the problem %q", name, got, problem)
	}
}

func TestKitFindsUnguardedConnections(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		problem string
		guard   func(context.Context, net.Conn) net.Conn
	}{
		{"", sdk.Guard},
		{"", func(_ context.Context, c net.Conn) net.Conn { return sdk.Guard(context.Background(), c) }},
		{"after its lease expired", func(_ context.Context, c net.Conn) net.Conn { return c }},
	} {
		source, sink := tcpSource(""), tcpSink("")
		source.Adapter.Receive = sdk.Polled(func(_ context.Context, p properties, _ sdk.Env) (sdk.PolledSource, error) {
			return twoStepClient{client{p}, c.guard}, nil
		})
		sink.Adapter.Send = sdk.Sends(func(_ context.Context, p properties, _ sdk.Env) (sdk.Sink, error) {
			return twoStepClient{client{p}, c.guard}, nil
		})
		wantOutcome(t, adaptertest.SourceChecks(source), "connections stop when the lease ends", c.problem)
		wantOutcome(t, adaptertest.SinkChecks(sink), "connections stop when the lease ends", c.problem)
	}
}
