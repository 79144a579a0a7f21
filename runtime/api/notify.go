package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// NotifyTester is a [Backend] that can send a test notification.
type NotifyTester interface {
	// TestNotify sends a test notification from this node through every configured channel. A
	// failed delivery is not an error: see NotifyResult.Error.
	TestNotify(ctx context.Context) ([]NotifyResult, error)
}

var notifyRoutes = []*route{testNotification}

var testNotification = newRoute(routes.Route{
	Pattern: "POST /v1/notify/test", ID: "testNotification", Role: RoleAdmin, Access: routes.Cluster,
	Summary: "Send a test notification from this node.",
	Reply:   []NotifyResult{},
}, change(func(r *http.Request, tester NotifyTester) (any, error) {
	return tester.TestNotify(r.Context())
}))

var _ NotifyTester = (*Client)(nil)

// TestNotify implements NotifyTester.
func (c *Client) TestNotify(ctx context.Context) (results []NotifyResult, err error) {
	err = c.change(ctx, testNotification.path(), struct{}{}, &results)
	return results, err
}
