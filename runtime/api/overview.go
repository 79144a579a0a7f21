package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// OverviewReader is a [Backend] that sums the traffic of many locations.
type OverviewReader interface {
	Overview(ctx context.Context, f apitypes.OverviewFilter) (*apitypes.Overview, error)
}

var getOverview = newRoute(routes.Route{
	Pattern: "GET /v1/traffic/overview", ID: "getOverview", Role: RoleViewer, Access: routes.Filtered,
	Summary: "Get the received, delivered and waiting messages of a period, and their failures.",
	Reply:   apitypes.Overview{},
	Query:   apitypes.OverviewFilter{},
}, read(func(r *http.Request, reader OverviewReader) (any, error) {
	if err := checkParams(r.URL.Query(), "application", "since", "until"); err != nil {
		return nil, err
	}
	f, err := deliveryFilterOf(r.URL.Query())
	if err != nil {
		return nil, err
	}
	return reader.Overview(r.Context(), apitypes.OverviewFilter{Application: f.Application, Since: f.Since, Until: f.Until})
}))

var _ OverviewReader = (*Client)(nil)

// Overview implements OverviewReader.
func (c *Client) Overview(ctx context.Context, f apitypes.OverviewFilter) (*apitypes.Overview, error) {
	query := queryOf(MessageFilter{Application: f.Application, Since: f.Since, Until: f.Until})
	return get[*apitypes.Overview](ctx, c, getOverview.path(), query)
}
