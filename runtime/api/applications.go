package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// The types of the application routes.
type (
	Application              = apitypes.Application
	RemoveApplicationRequest = apitypes.RemoveApplicationRequest
)

// ApplicationStore is a [Backend] that runs named applications. Their versions are read, compared
// and restored by number, through [DeploymentStore].
type ApplicationStore interface {
	// Applications returns the deployed applications, sorted by name.
	Applications(ctx context.Context) ([]Application, error)
	// ApplicationHistory returns the stored deployments of an application, newest first.
	ApplicationHistory(ctx context.Context, name string) ([]Deployment, error)
	// RemoveApplication removes an application's hosts, endpoints and routes, and keeps its history.
	RemoveApplication(ctx context.Context, name string, r RemoveApplicationRequest) (*DeployReply, error)
}

var applicationRoutes = []*route{listApplications, listApplicationDeployments, removeApplication}

var listApplications = newRoute(routes.Route{
	Pattern: "GET /v1/applications", ID: "listApplications", Role: RoleViewer, Access: routes.Filtered,
	Summary:     "List the deployed applications.",
	Reply:       []Application{},
	MatchMethod: true,
}, read(func(r *http.Request, store ApplicationStore) (any, error) {
	return list(store.Applications(r.Context()))
}))

var listApplicationDeployments = newRoute(routes.Route{
	Pattern: "GET /v1/applications/{name}/deployments", ID: "listApplicationDeployments", Role: RoleViewer, Access: routes.ByApplication,
	Summary:     "List an application's deployments, newest first.",
	Details:     "Use their version numbers to get, compare and restore them.",
	Reply:       []Deployment{},
	MatchMethod: true,
}, read(func(r *http.Request, store ApplicationStore) (any, error) {
	return list(store.ApplicationHistory(r.Context(), r.PathValue("name")))
}))

var removeApplication = newRoute(routes.Route{
	Pattern: "POST /v1/applications/{name}/remove", ID: "removeApplication", Role: RoleAdmin, Access: routes.ByApplication,
	Summary: "Remove an application, or preview the effects.",
	Body:    RemoveApplicationRequest{}, Reply: DeployReply{},
}, change(func(r *http.Request, store ApplicationStore) (any, error) {
	if err := checkConsole(r, store); err != nil {
		return nil, err
	}
	var o RemoveApplicationRequest
	if err := decodeOptional(r, &o); err != nil {
		return nil, err
	}
	if err := checkAnnotations("", o.Note); err != nil {
		return nil, err
	}
	reply, err := store.RemoveApplication(r.Context(), r.PathValue("name"), o)
	if err != nil {
		return nil, err
	}
	return replyWithoutNulls(reply), nil
}))

// Limits for the text that is stored with a deployment, in bytes.
const (
	maxCommit         = 100
	maxDeploymentNote = 1000
)

func checkAnnotations(commit, note string) error {
	switch {
	case len(commit) > maxCommit:
		return BadRequest("commit is longer than %d bytes: use a hash or a tag", maxCommit)
	case len(note) > maxDeploymentNote:
		return BadRequest("note is longer than %d bytes: shorten it", maxDeploymentNote)
	}
	return nil
}

var _ ApplicationStore = (*Client)(nil)

// Applications implements ApplicationStore.
func (c *Client) Applications(ctx context.Context) ([]Application, error) {
	return get[[]Application](ctx, c, listApplications.path(), nil)
}

// ApplicationHistory implements ApplicationStore.
func (c *Client) ApplicationHistory(ctx context.Context, name string) ([]Deployment, error) {
	return get[[]Deployment](ctx, c, listApplicationDeployments.path(name), nil)
}

// RemoveApplication implements ApplicationStore.
func (c *Client) RemoveApplication(ctx context.Context, name string, r RemoveApplicationRequest) (*DeployReply, error) {
	return post[DeployReply](ctx, c, removeApplication.path(name), r)
}
