package deployments

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/route"
)

// TestRoute implements api.Exchange.
func (dp *Deployer) TestRoute(ctx context.Context, r api.RouteRequest) (*api.RouteReply, error) {
	d, err := dp.deploymentOf(ctx, r)
	if err != nil {
		return nil, err
	}
	if d.Application != "" { // a file has no prefixes
		r.Location = strings.TrimPrefix(r.Location, d.Application+".")
	}
	l, ok := d.ReceiveLocations[r.Location]
	if !ok {
		return nil, api.NotFound("no receive location %q in the deployment; its locations are %s", r.Location, strings.Join(slices.Sorted(maps.Keys(d.ReceiveLocations)), ", "))
	}
	if len(l.To) > 0 {
		return &api.RouteReply{To: l.To, Reason: "the location's own `to`"}, nil
	}
	table, err := d.RouteTable()
	if err != nil {
		return nil, err
	}
	m := route.Message{Location: r.Location, Adapter: cmp.Or(r.Adapter, l.Adapter), Context: r.Context}
	reply := &api.RouteReply{Reason: "the routes that match"}
	for i, v := range table.Explain(m) {
		rule := api.RouteRule{Index: i, Name: v.Name, When: v.When, To: v.To, Matched: v.Matched}
		if v.Err != nil {
			rule.Error = v.Err.Error()
		}
		reply.Rules = append(reply.Rules, rule)
	}
	outcome := "it would be suspended"
	if l.FailedTo != "" {
		outcome = "it would go to the failed_to port " + l.FailedTo
	}
	if reply.To, err = table.Route(m); err != nil {
		reply.Reason = outcome + ": " + err.Error()
	} else if len(reply.To) == 0 {
		reply.Reason = "no route matches: " + outcome
	}
	return reply, nil
}

// deploymentOf returns the deployment in the request or, without one, the running deployment.
func (dp *Deployer) deploymentOf(ctx context.Context, r api.RouteRequest) (d *config.Deployment, err error) {
	if r.Source != "" {
		return dp.parse(ctx, api.DeployRequest{Name: r.Name, Source: r.Source, AllowUnusedRoutes: true}, origin{})
	}
	dp.cfg.Deployed.View(func(s *pb.State) { d = dp.cfg.Deployed.Of(s) })
	if d == nil {
		return nil, api.NotFound("nothing is deployed")
	}
	return d, nil
}
