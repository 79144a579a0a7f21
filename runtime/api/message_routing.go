package api

import (
	"context"
	"net/http"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

var testRoute = newRoute(routes.Route{
	Pattern: "POST /v1/routes/test", ID: "testRoute", Role: RoleViewer, Access: routes.Filtered,
	Summary: "Show where a message would be routed.",
	Body:    RouteRequest{}, Reply: RouteReply{},
	FixedTimeout: true,
}, func(s *Server) (http.Handler, bool) {
	return s.only(http.MethodPost, changeTimeout, s.testRoute), true
})

func (s *Server) testRoute(r *http.Request) (any, error) {
	var q RouteRequest
	if err := decode(r, maxDeployBody, &q); err != nil {
		return nil, err
	}
	if q.Location == "" {
		return nil, BadRequest("location is required: name the receive location that the message would come from")
	}
	if len(q.Source) > MaxDeployment {
		return nil, tooLarge(MaxDeployment)
	}
	if q.Source != "" && strings.TrimSpace(q.Source) == "" {
		return nil, BadRequest("source is empty: set it to the text of a deployment file, or omit it to use the running deployment")
	}
	if q.Source != "" && q.Name == "" {
		q.Name = "deployment.yaml"
	}
	found, err := s.backend.TestRoute(r.Context(), q)
	if err != nil {
		return nil, err
	}
	reply := RouteReply{To: orEmpty(found.To), Reason: found.Reason, Rules: append([]RouteRule{}, found.Rules...)}
	for i := range reply.Rules {
		reply.Rules[i].To = orEmpty(reply.Rules[i].To)
	}
	return reply, nil
}

// TestRoute implements Exchange.
func (c *Client) TestRoute(ctx context.Context, r RouteRequest) (*RouteReply, error) {
	var reply RouteReply
	err := c.call(ctx, http.MethodPost, testRoute.path(), r, &reply)
	return &reply, err
}
