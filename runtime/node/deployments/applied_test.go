package deployments

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

// The node is polled repeatedly, and the timeout interrupts the last request.
func TestSlowNodeIsNotReportedAsUnresponsive(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), appliedWithin)
		defer cancel()
		busy := []string{"node node-b: group edi is finishing work in flight from the previous deployment"}
		m := member{name: "node-b", live: func() bool { return true }, ask: func(ctx context.Context) ([]string, bool, error) {
			select {
			case <-time.After(queryWithin):
				return busy, true, nil
			case <-ctx.Done():
				return nil, false, ctx.Err()
			}
		}}
		if got := m.await(ctx); !slices.Equal(got, busy) {
			t.Errorf("got %q, want %q", got, busy)
		}
		if got := m.await(ctx); len(got) != 1 || !strings.Contains(got[0], "did not confirm in time") {
			t.Errorf("with an expired context: got %q", got)
		}
	})
}

func TestNodeThatAnswersWithAnErrorIsQuoted(t *testing.T) {
	m := member{name: "node-b", live: func() bool { return false }, ask: func(context.Context) ([]string, bool, error) {
		return nil, false, status.Error(codes.Internal, "invalid UTF-8")
	}}
	if got := m.await(t.Context()); len(got) != 1 || !strings.Contains(got[0], "answered with an error (invalid UTF-8)") {
		t.Errorf("got %q, want the node's error", got)
	}
}
