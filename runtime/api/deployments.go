package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// DeploymentStore is a [Backend] that stores recent deployments. A version number may belong to any
// application. Without one, the methods that only read refer to the default application.
type DeploymentStore interface {
	// Deployments returns the stored deployments, newest first.
	Deployments(ctx context.Context) ([]Deployment, error)
	// DeploymentFile returns the file of a deployment; version 0 is the newest.
	DeploymentFile(ctx context.Context, version uint64) (*DeploymentFile, error)
	// Compare returns the differences between two deployments, one per line. Version 0 is the
	// newest.
	Compare(ctx context.Context, before, after uint64) ([]string, error)
	// Restore redeploys the file of an earlier deployment. Version 0 is the previous deployment
	// of default, or else of the caller's only application.
	Restore(ctx context.Context, version uint64, dryRun bool) (*DeployReply, error)
}

type restoreBaseKey struct{}

// WithRestoreBase makes [DeploymentStore.Restore] fail if the application has changed since version
// base. A nil base sets no condition.
func WithRestoreBase(ctx context.Context, base *uint64) context.Context {
	return context.WithValue(ctx, restoreBaseKey{}, base)
}

// RestoreBase returns the version set by [WithRestoreBase], or nil.
func RestoreBase(ctx context.Context) *uint64 {
	base, _ := ctx.Value(restoreBaseKey{}).(*uint64)
	return base
}

var deploymentRoutes = []*route{
	getConfiguration, listDeployments, deploy, getDeploymentFile, compareDeployments, restoreDeployment,
}

var listDeployments = newRoute(routes.Route{
	Pattern: "GET /v1/deployments", ID: "listDeployments", Role: RoleViewer, Access: routes.Filtered,
	Summary:     "List the default application's deployments, newest first.",
	Reply:       []Deployment{},
	MatchMethod: true,
}, read(func(r *http.Request, store DeploymentStore) (any, error) {
	return list(store.Deployments(r.Context()))
}))

var deploy = newRoute(routes.Route{
	Pattern: "POST /v1/deployments", ID: "deploy", Role: RoleAdmin, Access: routes.Filtered,
	Summary: "Deploy a file, or preview its effects.",
	Body:    DeployRequest{}, Reply: DeployReply{},
}, change(func(r *http.Request, b Backend) (any, error) {
	if err := checkConsole(r, b); err != nil {
		return nil, err
	}
	var d DeployRequest
	if err := decode(r, maxDeployBody+maxFilesBody, &d); err != nil {
		return nil, err
	}
	if len(d.Source) > MaxDeployment {
		return nil, tooLarge(MaxDeployment)
	}
	if strings.TrimSpace(d.Source) == "" {
		return nil, BadRequest("source is empty: set it to the text of the deployment file")
	}
	if d.Name == "" {
		d.Name = "deployment.yaml"
	}
	if err := checkAnnotations(d.Commit, d.Note); err != nil {
		return nil, err
	}
	reply, err := b.Deploy(r.Context(), d)
	if err != nil {
		return nil, err
	}
	return replyWithoutNulls(reply), nil
}))

var getDeploymentFile = newRoute(routes.Route{
	Pattern: "GET /v1/deployments/{version}", ID: "getDeploymentFile", Role: RoleAdmin, Access: routes.Filtered,
	Summary:     "Get a deployment's file.",
	Details:     "The file may contain passwords, so this needs the socket or credentials, even on loopback.",
	Reply:       DeploymentFile{},
	MatchMethod: true,
}, read(func(r *http.Request, store DeploymentStore) (any, error) {
	// Reads may be open to anyone who can reach the address, and the file may contain
	// passwords.
	if !isKnownDeployer(r) {
		return nil, refused("a deployment file may contain secrets: use the node's unix socket or an admin token")
	}
	version, err := parseVersion(r.PathValue("version"))
	if err != nil {
		return nil, err
	}
	return store.DeploymentFile(r.Context(), version)
}))

var compareDeployments = newRoute(routes.Route{
	Pattern: "GET /v1/deployments/{version}/differences", ID: "compareDeployments", Role: RoleViewer, Access: routes.Filtered,
	Summary:     "List the changes from another version.",
	Reply:       []string{},
	Params:      []routes.Param{{Name: "from", Type: "", Description: "The version to compare with. The default is `newest`."}},
	MatchMethod: true,
}, read(func(r *http.Request, store DeploymentStore) (any, error) {
	after, err := parseVersion(r.PathValue("version"))
	if err != nil {
		return nil, err
	}
	before, err := parseVersion(r.URL.Query().Get("from"))
	if err != nil {
		return nil, err
	}
	return list(store.Compare(r.Context(), before, after))
}))

var restoreDeployment = newRoute(routes.Route{
	Pattern: "POST /v1/deployments/{version}/restore", ID: "restoreDeployment", Role: RoleAdmin, Access: routes.Filtered,
	Summary: "Roll back to a version.",
	Details: "Here `newest` means the previous version of `default`, or else of your only application. A number rolls back the application that it belongs to.",
	Body:    RestoreRequest{}, Reply: DeployReply{},
	NoSessionKey: true, // it can only redeploy what an admin has deployed before
}, change(func(r *http.Request, store DeploymentStore) (any, error) {
	version, err := parseVersion(r.PathValue("version"))
	if err != nil {
		return nil, err
	}
	if err := checkConsole(r, store); err != nil {
		return nil, err
	}
	var o RestoreRequest
	if err := decodeOptional(r, &o); err != nil {
		return nil, err
	}
	reply, err := store.Restore(WithRestoreBase(r.Context(), o.Base), version, o.DryRun)
	if err != nil {
		return nil, err
	}
	return replyWithoutNulls(reply), nil
}))

func replyWithoutNulls(r *DeployReply) DeployReply {
	return DeployReply{
		Application: r.Application, Removals: r.Removals,
		Version: r.Version, Changed: r.Changed, Warnings: orEmpty(r.Warnings), Effects: orEmpty(r.Effects), Differences: orEmpty(r.Differences),
		Pending: orEmpty(r.Pending),
	}
}

// parseVersion parses a deployment version. "newest" and the empty string yield 0.
func parseVersion(text string) (uint64, error) {
	if text == "" || text == newest {
		return 0, nil
	}
	version, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, BadRequest("%q is not a deployment version number", text)
	}
	return version, nil
}

// newest refers to the newest deployment in URL paths.
const newest = "newest"

func formatVersion(version uint64) string {
	if version == 0 {
		return newest
	}
	return strconv.FormatUint(version, 10)
}

var _ DeploymentStore = (*Client)(nil)

// Deploy implements Backend.
func (c *Client) Deploy(ctx context.Context, r DeployRequest) (*DeployReply, error) {
	return post[DeployReply](ctx, c, deploy.path(), r)
}

// Deployments implements DeploymentStore.
func (c *Client) Deployments(ctx context.Context) ([]Deployment, error) {
	return get[[]Deployment](ctx, c, listDeployments.path(), nil)
}

// DeploymentFile implements DeploymentStore.
func (c *Client) DeploymentFile(ctx context.Context, version uint64) (*DeploymentFile, error) {
	return get[*DeploymentFile](ctx, c, getDeploymentFile.path(formatVersion(version)), nil)
}

// Compare implements DeploymentStore.
func (c *Client) Compare(ctx context.Context, before, after uint64) ([]string, error) {
	q := url.Values{}
	if before != 0 {
		q.Set("from", strconv.FormatUint(before, 10))
	}
	return get[[]string](ctx, c, compareDeployments.path(formatVersion(after)), q)
}

// Restore implements DeploymentStore.
func (c *Client) Restore(ctx context.Context, version uint64, dryRun bool) (*DeployReply, error) {
	return post[DeployReply](ctx, c, restoreDeployment.path(formatVersion(version)), RestoreRequest{DryRun: dryRun, Base: RestoreBase(ctx)})
}
