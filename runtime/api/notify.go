package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/internal/audit"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// NotifyTester is a [Backend] that can send a test notification.
type NotifyTester interface {
	// TestNotify sends a test notification from this node through every configured channel. A
	// failed delivery is not an error: see NotifyResult.Error.
	TestNotify(ctx context.Context) ([]NotifyResult, error)
}

// ApplicationNotifyTester is like [NotifyTester] for the recipients of an application.
type ApplicationNotifyTester interface {
	TestApplicationNotify(ctx context.Context, application string) ([]NotifyResult, error)
}

var notifyRoutes = []*route{testNotification, testApplicationNotification}

var testNotification = newRoute(routes.Route{
	Pattern: "POST /v1/notify/test", ID: "testNotification", Role: RoleAdmin, Access: routes.Cluster, Event: audit.NotificationTested,
	Summary: "Send a test notification from this node.",
	Reply:   []NotifyResult{},
}, change(func(r *http.Request, tester NotifyTester) (any, error) {
	return tester.TestNotify(r.Context())
}))

var testApplicationNotification = newRoute(routes.Route{
	Pattern: "POST /v1/applications/{name}/notify/test", ID: "testApplicationNotification", Role: RoleOperator, Access: routes.ByApplication,
	Event:   audit.NotificationTested,
	Summary: "Send a test notification from this node to an application's recipients.",
	Reply:   []NotifyResult{},
}, change(func(r *http.Request, tester ApplicationNotifyTester) (any, error) {
	if h := PrincipalFrom(r.Context()); h != nil && !h.All() {
		return nil, refused("%s is limited to %s and cannot test an application's notifications", h.Name, h.Scope)
	}
	return tester.TestApplicationNotify(r.Context(), r.PathValue("name"))
}))

var _ NotifyTester = (*Client)(nil)

// TestNotify implements NotifyTester.
func (c *Client) TestNotify(ctx context.Context) (results []NotifyResult, err error) {
	err = c.change(ctx, testNotification.path(), struct{}{}, &results)
	return results, err
}

// TestApplicationNotify implements ApplicationNotifyTester.
func (c *Client) TestApplicationNotify(ctx context.Context, application string) (results []NotifyResult, err error) {
	err = c.change(ctx, testApplicationNotification.path(application), struct{}{}, &results)
	return results, err
}
