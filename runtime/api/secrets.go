package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

// SecretStore is a [Backend] that stores the cluster's secrets. It never returns their values.
type SecretStore interface {
	// Secrets returns all secrets, sorted by name.
	Secrets(ctx context.Context) ([]Secret, error)
	// SetSecret creates or updates a secret. Endpoints that use it are reopened.
	SetSecret(ctx context.Context, name, value string) error
	// RemoveSecret deletes a secret. It fails if the deployment uses the secret.
	RemoveSecret(ctx context.Context, name string) error
	// RotateKey re-encrypts all secrets with a new key.
	RotateKey(ctx context.Context) error
}

// maxSecretBody is enough for a value with all its characters escaped.
const maxSecretBody = 6*secrets.MaxValue + 1<<10

var secretRoutes = []*route{listSecrets, setSecret, removeSecret, rotateSecretKey}

var listSecrets = newRoute(routes.Route{
	Pattern: "GET /v1/secrets", ID: "listSecrets", Role: RoleViewer, Access: routes.Filtered,
	Summary: "List the names of the secrets and what uses them.",
	Reply:   []Secret{},
}, read(func(r *http.Request, store SecretStore) (any, error) {
	return list(store.Secrets(r.Context()))
}))

var setSecret = newRoute(routes.Route{
	Pattern: "POST /v1/secrets/{name}", ID: "setSecret", Role: RoleAdmin, Access: routes.Filtered,
	Summary: "Create or update a secret.",
	Details: "Without the admin role, the caller needs the right to deploy an application that has the grant `set-secret:NAME`.",
	Body:    SecretValue{},
}, change(withBody(maxSecretBody, func(r *http.Request, store SecretStore, v SecretValue) (any, error) {
	name := r.PathValue("name")
	if v.TrimNewline {
		v.Value = credential.TrimNewline(v.Value)
	}
	switch {
	case !secrets.ValidName(name):
		return nil, BadRequest("invalid secret name %q; %s", name, secrets.NameRemedy)
	case v.Value == "":
		return nil, BadRequest("the value of secret %s is empty", name)
	case len(v.Value) > secrets.MaxValue:
		return nil, tooLarge(secrets.MaxValue)
	}
	return struct{}{}, store.SetSecret(r.Context(), name, v.Value)
})))

var removeSecret = newRoute(routes.Route{
	Pattern: "POST /v1/secrets/{name}/remove", ID: "removeSecret", Role: RoleAdmin, Access: routes.Cluster,
	Summary: "Delete an unused secret.",
}, command(func(r *http.Request, store SecretStore) (any, error) {
	return struct{}{}, store.RemoveSecret(r.Context(), r.PathValue("name"))
}))

var rotateSecretKey = newRoute(routes.Route{
	Pattern: "POST /v1/secret-key/rotate", ID: "rotateSecretKey", Role: RoleAdmin, Access: routes.Cluster,
	Summary: "Re-encrypt all secrets with a new key.",
}, command(func(r *http.Request, store SecretStore) (any, error) {
	return struct{}{}, store.RotateKey(r.Context())
}))

var _ SecretStore = (*Client)(nil)

// Secrets implements SecretStore.
func (c *Client) Secrets(ctx context.Context) ([]Secret, error) {
	return get[[]Secret](ctx, c, listSecrets.path(), nil)
}

// SetSecret implements SecretStore.
func (c *Client) SetSecret(ctx context.Context, name, value string) error {
	return c.change(ctx, setSecret.path(name), SecretValue{Value: value}, &struct{}{})
}

// RemoveSecret implements SecretStore.
func (c *Client) RemoveSecret(ctx context.Context, name string) error {
	return c.command(ctx, removeSecret.path(name))
}

// RotateKey implements SecretStore.
func (c *Client) RotateKey(ctx context.Context) error {
	return c.command(ctx, rotateSecretKey.path())
}
