package main

import (
	"context"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// notifyingNode has a fixed answer to a test notification.
type notifyingNode struct {
	*fakeNode

	result api.NotifyResult
	err    error
}

func (n notifyingNode) TestNotify(context.Context) ([]api.NotifyResult, error) {
	return []api.NotifyResult{n.result}, n.err
}

func TestNotifyTest(t *testing.T) {
	for want, tt := range map[string]struct {
		node notifyingNode
		code int
	}{
		"http: test notification sent from node-a": {notifyingNode{result: api.NotifyResult{Node: "node-a", Channel: "http"}}, exitOK},
		"403":            {notifyingNode{result: api.NotifyResult{Node: "node-a", Channel: "http", Error: "403 Forbidden"}}, exitFailed},
		"not configured": {notifyingNode{err: api.Conflict("notifications are not configured")}, exitFailed},
	} {
		tt.node.fakeNode = healthyNode()
		fairlead(t, "notify", "test", "--address", serve(t, tt.node)).expect(t, tt.code, want)
	}
}
