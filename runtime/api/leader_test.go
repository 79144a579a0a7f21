package api

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"
)

// electing is a backend whose cluster may be without a leader.
type electing struct {
	*fakeBackend
	awaited atomic.Int32
}

func (e *electing) AwaitLeader(context.Context) { e.awaited.Add(1) }

// Changes wait for a leader. Reads do not, because they are needed most when there is none.
func TestOnlyChangesWaitForLeader(t *testing.T) {
	b := &electing{fakeBackend: sample()}
	s, socket := serveOn(t, b, Options{})
	c, ctx := dial(t, socket), within(t)
	ids := MessageCommand{IDs: []string{idA}}
	for name, change := range map[string]func() error{
		"deploy":   func() error { _, err := c.Deploy(ctx, DeployRequest{Source: "hosts: {}"}); return err },
		"move":     func() error { _, err := c.MoveHost(ctx, "intake", "node-b"); return err },
		"host":     func() error { _, err := c.SetHost(ctx, "intake", HostStop); return err },
		"node":     func() error { _, err := c.SetNode(ctx, "node-a", NodeDrain); return err },
		"location": func() error { _, err := c.SetLocation(ctx, "supplier", LocationStop); return err },
		"port":     func() error { _, err := c.SetPort(ctx, "erp", PortStop); return err },
		"resume":   func() error { _, err := c.ResumeMessages(ctx, ids); return err },
		"discard":  func() error { _, err := c.DiscardMessages(ctx, ids); return err },
	} {
		b.awaited.Store(0)
		if err := change(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if got := b.awaited.Load(); got != 1 {
			t.Errorf("%s: waited %d times for a leader, want once", name, got)
		}
	}
	b.awaited.Store(0)
	for _, path := range []string{"/v1/status", "/v1/messages", "/readyz"} {
		if resp := do(t, s, http.MethodGet, path, "", nil); resp.status != http.StatusOK {
			t.Errorf("%s: got %d %s", path, resp.status, resp.body)
		}
	}
	if _, err := c.TestRoute(ctx, RouteRequest{Location: "supplier"}); err != nil {
		t.Errorf("test of a route: %v", err)
	}
	if got := b.awaited.Load(); got != 0 {
		t.Errorf("reads waited %d times for a leader, want 0", got)
	}
}
