package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// BatchManager is a [Backend] whose send ports can gather batches.
type BatchManager interface {
	// ListBatches returns the batches of a port, or of all ports if port is empty.
	ListBatches(ctx context.Context, port string) (*apitypes.BatchList, error)
	// CloseBatches asks the port's owner to close batches, and returns them as they were before.
	CloseBatches(ctx context.Context, port string, r apitypes.BatchClose) (*apitypes.BatchList, error)
}

var batchRoutes = []*route{listBatches, listPortBatches, closeBatches}

var listBatches = newRoute(routes.Route{
	Pattern: "GET /v1/batches", ID: "listBatches", Role: RoleViewer, Access: routes.Filtered,
	Summary: "List the undelivered batches of all send ports.",
	Reply:   apitypes.BatchList{},
}, read(func(r *http.Request, batches BatchManager) (any, error) {
	return batches.ListBatches(r.Context(), "")
}))

var listPortBatches = newRoute(routes.Route{
	Pattern: "GET /v1/ports/{name}/batches", ID: "listPortBatches", Role: RoleViewer, Access: routes.ByObject,
	Summary: "List a send port's undelivered batches.",
	Reply:   apitypes.BatchList{},
}, read(func(r *http.Request, batches BatchManager) (any, error) {
	return batches.ListBatches(r.Context(), r.PathValue("name"))
}))

var closeBatches = newRoute(routes.Route{
	Pattern: "POST /v1/ports/{name}/batches/close", ID: "closeBatches", Role: RoleOperator, Access: routes.ByObject,
	Summary: "Close one or all open batches of a send port.",
	Details: "Returns the batches as they were before. They close within seconds, or as soon as the port's host runs again.",
	Body:    apitypes.BatchClose{}, Reply: apitypes.BatchList{},
}, change(withBody(maxSmallBody, func(r *http.Request, batches BatchManager, request apitypes.BatchClose) (any, error) {
	return batches.CloseBatches(r.Context(), r.PathValue("name"), request)
})))

var _ BatchManager = (*Client)(nil)

// ListBatches implements BatchManager.
func (c *Client) ListBatches(ctx context.Context, port string) (*apitypes.BatchList, error) {
	if port == "" {
		return get[*apitypes.BatchList](ctx, c, listBatches.path(), nil)
	}
	return get[*apitypes.BatchList](ctx, c, listPortBatches.path(port), nil)
}

// CloseBatches implements BatchManager.
func (c *Client) CloseBatches(ctx context.Context, port string, r apitypes.BatchClose) (*apitypes.BatchList, error) {
	return post[apitypes.BatchList](ctx, c, closeBatches.path(port), r)
}
