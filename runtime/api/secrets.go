package api

import (
	"context"
	"net/http"
	"net/url"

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

func (s *Server) secretRoutes(mux *router) {
	store, ok := s.backend.(SecretStore)
	if !ok {
		return
	}
	mux.Handle("/v1/secrets", s.only(http.MethodGet, requestTimeout, func(r *http.Request) (any, error) {
		return list(store.Secrets(r.Context()))
	}))
	mux.Handle("/v1/secrets/{name}", s.change(func(r *http.Request) (any, error) {
		var v SecretValue
		if err := decode(r, maxSecretBody, &v); err != nil {
			return nil, err
		}
		name := r.PathValue("name")
		switch {
		case !secrets.ValidName(name):
			return nil, BadRequest("invalid secret name %q; %s", name, secrets.NameRemedy)
		case v.Value == "":
			return nil, BadRequest("the value of secret %s is empty", name)
		case len(v.Value) > secrets.MaxValue:
			return nil, tooLarge(secrets.MaxValue)
		}
		return struct{}{}, store.SetSecret(r.Context(), name, v.Value)
	}))
	mux.Handle("/v1/secrets/{name}/remove", s.command(func(r *http.Request) (any, error) {
		return struct{}{}, store.RemoveSecret(r.Context(), r.PathValue("name"))
	}))
	mux.Handle("/v1/secret-key/rotate", s.command(func(r *http.Request) (any, error) {
		return struct{}{}, store.RotateKey(r.Context())
	}))
}

var _ SecretStore = (*Client)(nil)

// Secrets implements SecretStore.
func (c *Client) Secrets(ctx context.Context) ([]Secret, error) {
	return get[[]Secret](ctx, c, "/v1/secrets", nil)
}

// SetSecret implements SecretStore.
func (c *Client) SetSecret(ctx context.Context, name, value string) error {
	return c.change(ctx, "/v1/secrets/"+url.PathEscape(name), SecretValue{Value: value}, &struct{}{})
}

// RemoveSecret implements SecretStore.
func (c *Client) RemoveSecret(ctx context.Context, name string) error {
	return c.command(ctx, "/v1/secrets/"+url.PathEscape(name)+"/remove", &struct{}{})
}

// RotateKey implements SecretStore.
func (c *Client) RotateKey(ctx context.Context) error {
	return c.command(ctx, "/v1/secret-key/rotate", &struct{}{})
}
