package main

import (
	"encoding/base64"
	"errors"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// connection holds the properties common to receive locations and send ports.
type connection struct {
	URL        string     `json:"url" reach:"443" source:"true" jsonschema:"required,minLength=1" jsonschema_description:"URL of the storage account, without the container, such as https://acme.blob.core.windows.net."`
	Container  string     `json:"container" source:"true" destination:"true" jsonschema:"required,minLength=1" jsonschema_description:"Name of the container, which must exist."`
	Account    string     `json:"account,omitempty" jsonschema_description:"Name of the storage account, for account_key. Defaults to the path of url if it has one, or else the first label of its host."`
	AccountKey sdk.Secret `json:"account_key,omitempty" jsonschema_description:"Access key of the storage account, in base64."`
	SASToken   sdk.Secret `json:"sas_token,omitempty" jsonschema_description:"Shared access signature for the container or the account: the part of a SAS URL after the question mark."`
	IdentityID string     `json:"identity_id,omitempty" jsonschema_description:"Client ID of a user-assigned identity. Requires platform_identity."`
	netconf.Tokens
	objects.Connection
}

type receiveProperties struct {
	connection
	objects.Location
}

type sendProperties struct {
	connection
	objects.Port
	storage
}

// storage holds the properties that control how new blobs are stored.
type storage struct {
	AccessTier      string `json:"access_tier,omitempty" jsonschema:"enum=Hot,enum=Cool,enum=Cold,enum=Archive" jsonschema_description:"Access tier (storage class) of each blob. By default, the account's setting applies."`
	EncryptionScope string `json:"encryption_scope,omitempty" jsonschema_description:"Encryption scope of each blob, which selects its key. By default, the container's setting applies."`
}

var (
	containerName = regexp.MustCompile(`^\$?[a-z0-9-]+$`)
	metadataName  = regexp.MustCompile(`^[a-z_][a-z0-9_]*$`)
)

// Validate checks the constraints that the schema cannot express.
func (p receiveProperties) Validate() error {
	return errors.Join(append(p.problems(), p.Location.Problems()...)...)
}

// Validate checks the constraints that the schema cannot express.
func (p sendProperties) Validate() error {
	return errors.Join(append(p.problems(), p.Port.Problems(metadataName)...)...)
}

func (c connection) problems() []error {
	errs := append(c.Connection.Problems(c.URL), c.Tokens.Problems()...)
	problem := func(property, text string) { errs = append(errs, sdk.PropertyErrorf(property, "%s", text)) }
	if !containerName.MatchString(c.Container) {
		problem("container", "must have only lowercase letters, digits and hyphens; put the account in url and the prefix in directory")
	}
	logins := []bool{c.AccountKey != "", c.SASToken != "", c.UsesToken(), c.PlatformIdentity}
	if len(slices.DeleteFunc(logins, func(set bool) bool { return !set })) != 1 {
		problem("account_key", "set exactly one of account_key, sas_token, token_url, token_file, token_command and platform_identity")
	}
	if _, err := base64.StdEncoding.DecodeString(c.AccountKey.Reveal()); err != nil {
		problem("account_key", "is not base64; use only the key, not the connection string")
	}
	if c.SASToken != "" && !c.signature().Has("sig") {
		problem("sas_token", "is not a shared access signature; use the part of the SAS URL after the question mark")
	}
	if (c.UsesToken() || c.PlatformIdentity) && strings.HasPrefix(strings.ToLower(c.URL), "http:") {
		problem("url", "must use https to log in with an access token")
	}
	if c.SASToken != "" { // an account key only signs requests
		errs = append(errs, c.CleartextProblem("url", c.URL, c.TLS))
	}
	if c.IdentityID != "" && !c.PlatformIdentity {
		problem("identity_id", "has no effect without platform_identity: true")
	}
	return errs
}

// signature returns the parameters of sas_token, or nil if it is invalid.
func (c connection) signature() url.Values {
	token := strings.TrimPrefix(strings.TrimSpace(c.SASToken.Reveal()), "?")
	values, err := url.ParseQuery(token)
	if err != nil || strings.Contains(token, "?") {
		return nil
	}
	return values
}
