package api

import (
	"context"
	"net/http"
)

// NotifyTester is a [Backend] that can send a test notification.
type NotifyTester interface {
	// TestNotify sends a test notification from this node through every configured channel. A
	// failed delivery is not an error: see NotifyResult.Error.
	TestNotify(ctx context.Context) ([]NotifyResult, error)
}

func (s *Server) notifyRoutes(mux *router) {
	if tester, ok := s.backend.(NotifyTester); ok {
		mux.Handle("/v1/notify/test", s.change(func(r *http.Request) (any, error) { return tester.TestNotify(r.Context()) }))
	}
}

var _ NotifyTester = (*Client)(nil)

// TestNotify implements NotifyTester.
func (c *Client) TestNotify(ctx context.Context) (results []NotifyResult, err error) {
	err = c.change(ctx, "/v1/notify/test", struct{}{}, &results)
	return results, err
}
