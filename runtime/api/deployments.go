package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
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
	// of the only application, and is refused if the caller has several.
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

func (s *Server) deploymentRoutes(mux *router) {
	store, ok := s.backend.(DeploymentStore)
	if !ok {
		return
	}
	get := func(path string, a jsonHandler) { mux.Handle("GET "+path, s.only(http.MethodGet, requestTimeout, a)) }
	get("/v1/deployments", func(r *http.Request) (any, error) { return list(store.Deployments(r.Context())) })
	get("/v1/deployments/{version}", func(r *http.Request) (any, error) {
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
	})
	get("/v1/deployments/{version}/differences", func(r *http.Request) (any, error) {
		after, err := parseVersion(r.PathValue("version"))
		if err != nil {
			return nil, err
		}
		before, err := parseVersion(r.URL.Query().Get("from"))
		if err != nil {
			return nil, err
		}
		return list(store.Compare(r.Context(), before, after))
	})
	mux.Handle("/v1/deployments/{version}/restore", s.change(func(r *http.Request) (any, error) {
		version, err := parseVersion(r.PathValue("version"))
		if err != nil {
			return nil, err
		}
		if err := s.checkConsole(r); err != nil {
			return nil, err
		}
		var o RestoreRequest
		if r.ContentLength != 0 {
			if err := decode(r, maxSmallBody, &o); err != nil {
				return nil, err
			}
		}
		reply, err := store.Restore(WithRestoreBase(r.Context(), o.Base), version, o.DryRun)
		if err != nil {
			return nil, err
		}
		return replyWithoutNulls(reply), nil
	}))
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

func pathOf(version uint64) string {
	if version == 0 {
		return "/v1/deployments/" + newest
	}
	return "/v1/deployments/" + strconv.FormatUint(version, 10)
}

var _ DeploymentStore = (*Client)(nil)

// Deployments implements DeploymentStore.
func (c *Client) Deployments(ctx context.Context) ([]Deployment, error) {
	return get[[]Deployment](ctx, c, "/v1/deployments", nil)
}

// DeploymentFile implements DeploymentStore.
func (c *Client) DeploymentFile(ctx context.Context, version uint64) (*DeploymentFile, error) {
	return get[*DeploymentFile](ctx, c, pathOf(version), nil)
}

// Compare implements DeploymentStore.
func (c *Client) Compare(ctx context.Context, before, after uint64) ([]string, error) {
	q := url.Values{}
	if before != 0 {
		q.Set("from", strconv.FormatUint(before, 10))
	}
	return get[[]string](ctx, c, pathOf(after)+"/differences", q)
}

// Restore implements DeploymentStore.
func (c *Client) Restore(ctx context.Context, version uint64, dryRun bool) (*DeployReply, error) {
	var reply DeployReply
	err := c.change(ctx, pathOf(version)+"/restore", RestoreRequest{DryRun: dryRun, Base: RestoreBase(ctx)}, &reply)
	return &reply, err
}
