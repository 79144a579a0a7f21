package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	"github.com/fairlead-io/fairlead/sdk"
)

const storageScope = "https://storage.azure.com/.default"

func (c connection) connect(ctx context.Context, storage storage) (*store, error) {
	client, err := c.Open(ctx)
	if err != nil {
		return nil, err
	}
	s := &store{Client: client, storage: storage, signature: c.signature().Get("sig")}
	options := &container.ClientOptions{ClientOptions: azcore.ClientOptions{Transport: s, Retry: policy.RetryOptions{MaxRetries: -1}}}
	account, _ := url.Parse(c.URL) // validated
	address := account.JoinPath(c.Container)
	switch {
	case c.AccountKey != "":
		label, _, _ := strings.Cut(account.Hostname(), ".")
		key, err := container.NewSharedKeyCredential(cmp.Or(c.Account, strings.Trim(account.Path, "/"), label), c.AccountKey.Reveal())
		if err == nil {
			s.api, err = container.NewClientWithSharedKeyCredential(address.String(), key, options)
		}
		return s, err
	case c.SASToken != "":
		address.RawQuery = c.signature().Encode()
	case c.PlatformIdentity:
		login, err := c.platformLogin()
		if err != nil {
			return nil, fmt.Errorf("platform_identity: %w", err)
		}
		options.PerRetryPolicies = []policy.Policy{login}
	default:
		c.Scope = cmp.Or(c.Scope, storageScope)
		c.UseHTTPDialer(client.Dialer)
		options.PerRetryPolicies = []policy.Policy{bearer{c.AccessToken, c.TokenRefused}}
	}
	s.api, err = container.NewClientWithNoCredential(address.String(), options)
	return s, err
}

// Do sends a request, and rejects a success or a 404 that lacks the service's headers.
func (s *store) Do(r *http.Request) (*http.Response, error) {
	resp, err := s.Client.Do(r)
	if err != nil {
		return nil, err
	}
	conclusive := resp.StatusCode/100 == 2 || resp.StatusCode == http.StatusNotFound
	if conclusive && resp.Header.Get("x-ms-request-id") == "" && resp.Header.Get("x-ms-error-code") == "" {
		_ = resp.Body.Close()
		return nil, objects.GatewayError(resp.StatusCode)
	}
	return resp, nil
}

// platformLogin uses the SDK's own client, because a metadata service is not behind the proxy.
func (c connection) platformLogin() (_ bearer, err error) {
	var identity azcore.TokenCredential
	switch {
	case os.Getenv("AZURE_FEDERATED_TOKEN_FILE") != "":
		identity, err = azidentity.NewWorkloadIdentityCredential(&azidentity.WorkloadIdentityCredentialOptions{ClientID: c.IdentityID})
	case c.IdentityID != "":
		identity, err = azidentity.NewManagedIdentityCredential(&azidentity.ManagedIdentityCredentialOptions{ID: azidentity.ClientID(c.IdentityID)})
	default:
		identity, err = azidentity.NewManagedIdentityCredential(nil)
	}
	return bearer{refused: func() {}, token: func(ctx context.Context) (string, error) {
		ctx, cancel := context.WithTimeout(ctx, c.Timeout.D())
		defer cancel()
		token, err := identity.GetToken(ctx, policy.TokenRequestOptions{Scopes: []string{storageScope}})
		return token.Token, err
	}}, err
}

// bearer adds an access token to each request. Unlike the SDK's policy, it never repeats one.
type bearer struct {
	token   func(context.Context) (string, error)
	refused func()
}

func (b bearer) Do(r *policy.Request) (*http.Response, error) {
	token, err := b.token(r.Raw().Context())
	if err != nil { // keep only the text: a missing token file must not look like a missing blob
		return nil, sdk.ConnectFailed(fmt.Errorf("log in: %v", err))
	}
	r.Raw().Header.Set("Authorization", "Bearer "+token)
	resp, err := r.Next()
	if err == nil && (resp.StatusCode == http.StatusUnauthorized || causes[resp.Header.Get("x-ms-error-code")].RefusesCredentials()) {
		b.refused()
	}
	return resp, err
}

var causes = map[string]objects.Cause{
	"InvalidBlockList": objects.MissingUpload, "BlobAlreadyExists": objects.Conflict,
	"LeaseIdMissing": objects.Locked, "PendingCopyOperation": objects.Locked,
	"BlobArchived": objects.Archived, "BlobBeingRehydrated": objects.Archived,
	"InvalidMetadata": objects.Invalid, "MetadataTooLarge": objects.Invalid,
	"ServerBusy": objects.Throttled, "AuthenticationFailed": objects.BadSignature, "InvalidAuthenticationInfo": objects.BadLogin,
	"AuthorizationFailure": objects.BadLogin, "KeyBasedAuthenticationNotPermitted": objects.BadLogin,
	"ContainerNotFound": objects.BadEndpoint, "ContainerBeingDeleted": objects.BadEndpoint, "AccountIsDisabled": objects.BadEndpoint,
}

var remedies = map[string]string{
	"InvalidBlobOrBlock": "; another program has left uncommitted blocks under this name, so delete that blob",
	"SnapshotsPresent":   "; delete the blob's snapshots, or set after_delivery: keep",
}

// convert translates an error of the SDK. It omits the response's body, which can quote the signature.
func (s *store) convert(err error) error {
	if resp, ok := errors.AsType[*azcore.ResponseError](err); ok {
		return objects.ResponseError(resp.RawResponse, causes[resp.ErrorCode], s.redact(resp.ErrorCode)+remedies[resp.ErrorCode])
	}
	if err == nil || sdk.IsDisconnected(err) {
		return err
	}
	return sdk.Interrupted(errors.New(s.redact(err.Error())))
}

func (s *store) redact(text string) string {
	return credential.Hide(text, s.signature, url.QueryEscape(s.signature))
}
