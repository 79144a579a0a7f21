package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	"github.com/fairlead-io/fairlead/sdk"
)

// renewBefore is how long before their expiry temporary credentials are renewed.
const renewBefore = time.Minute

// awsHost matches the host names of AWS, and captures the region if they have one.
var awsHost = regexp.MustCompile(`(?:[.-]([a-z]{2}(?:-[a-z]+)+-\d+))?(?:\.vpce)?\.amazonaws\.com(?:\.cn)?$`)

// withDefaults fills in the properties that follow from url.
func (c connection) withDefaults() connection {
	u, _ := url.Parse(c.URL) // validated
	addressing := "path"
	if match := awsHost.FindStringSubmatch(u.Hostname()); match != nil {
		c.Region, addressing = cmp.Or(c.Region, match[1]), "virtual"
	} else {
		c.STSURL = cmp.Or(c.STSURL, c.URL)
	}
	if c.Addressing == "auto" {
		c.Addressing = addressing
	}
	c.Region = cmp.Or(c.Region, "us-east-1")
	return c
}

// connect reads nothing from the environment or the node's AWS files, except for platform_identity.
func (c connection) connect(ctx context.Context, storage storage) (*store, error) {
	client, err := c.Open(ctx)
	if err != nil {
		return nil, err
	}
	c = c.withDefaults()
	s := &store{Client: client, connection: c, storage: storage}
	s.login = aws.NewCredentialsCache(aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
		ctx, cancel := context.WithTimeout(ctx, c.Timeout.D())
		defer cancel()
		keys, err := s.credentials(ctx)
		if err != nil {
			return keys, sdk.ConnectFailed(errors.New(s.redact(err.Error())))
		}
		s.token.Store(keys.SessionToken)
		return keys, nil
	}), func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = renewBefore })
	s.api = s3.New(s3.Options{
		BaseEndpoint: &c.URL, Region: c.Region, UsePathStyle: c.Addressing == "path",
		HTTPClient: s, Credentials: s.login, Retryer: aws.NopRetryer{}, ContinueHeaderThresholdBytes: -1,
		// Many compatible servers reject the SDK's default checksums. Uploads have Content-MD5 instead.
		RequestChecksumCalculation: aws.RequestChecksumCalculationWhenRequired,
		ResponseChecksumValidation: aws.ResponseChecksumValidationWhenRequired,
	}, s3.WithAPIOptions(unsignAcceptEncoding))
	return s, nil
}

// Do sends a request. It rejects a page in response to a delete or an abort, which the SDK would accept.
// Not all compatible servers send a request ID, so its absence alone does not identify a gateway.
func (s *store) Do(r *http.Request) (*http.Response, error) {
	resp, err := s.Client.Do(r)
	if err == nil && r.Method == http.MethodDelete && resp.StatusCode == http.StatusOK && resp.ContentLength != 0 && resp.Header.Get("x-amz-request-id") == "" {
		_ = resp.Body.Close()
		return nil, objects.GatewayError(resp.StatusCode)
	}
	return resp, err
}

func (s *store) credentials(ctx context.Context) (aws.Credentials, error) {
	c := s.connection
	var provider aws.CredentialsProvider = credentials.NewStaticCredentialsProvider(c.AccessKeyID, c.SecretAccessKey.Reveal(), c.SessionToken.Reveal())
	if c.PlatformIdentity { // with the SDK's own client, because a metadata service is not behind the proxy
		ambient, err := config.LoadDefaultConfig(ctx, config.WithRegion(c.Region))
		if err != nil {
			return aws.Credentials{}, fmt.Errorf("platform_identity: %w", err)
		}
		provider = ambient.Credentials
	}
	if c.RoleARN == "" {
		return provider.Retrieve(ctx)
	}
	client, err := s.Dialer.LoginClient()
	if err != nil {
		return aws.Credentials{}, err
	}
	api := sts.New(sts.Options{BaseEndpoint: objects.Optional(c.STSURL), Region: c.Region, HTTPClient: client, Credentials: provider, Retryer: aws.NopRetryer{}})
	return stscreds.NewAssumeRoleProvider(api, c.RoleARN, func(o *stscreds.AssumeRoleOptions) {
		o.RoleSessionName, o.ExternalID = "fairlead", objects.Optional(c.ExternalID.Reveal())
	}).Retrieve(ctx)
}

var causes = map[string]objects.Cause{
	"NoSuchUpload": objects.MissingUpload, "InvalidPart": objects.MissingUpload, "InvalidObjectState": objects.Archived,
	"PreconditionFailed": objects.Conflict, "ConditionalRequestConflict": objects.Conflict,
	"KeyTooLongError": objects.Invalid, "MetadataTooLarge": objects.Invalid, "EntityTooLarge": objects.Invalid,
	"SlowDown": objects.Throttled, "RequestLimitExceeded": objects.Throttled,
	"ThrottlingException": objects.Throttled, "KMS.ThrottlingException": objects.Throttled, "RequestTimeout": objects.Throttled,
	"QuotaExceeded": objects.Full, "XMinioAdminBucketQuotaExceeded": objects.Full, "XMinioStorageFull": objects.Full,
	"ExpiredToken": objects.BadLogin, "InvalidToken": objects.BadLogin, "TokenRefreshRequired": objects.BadLogin,
	"InvalidAccessKeyId": objects.BadLogin, "SignatureDoesNotMatch": objects.BadSignature, "RequestTimeTooSkewed": objects.BadLogin,
	"NoSuchBucket": objects.BadEndpoint, "AuthorizationHeaderMalformed": objects.BadEndpoint, "InvalidStorageClass": objects.BadEndpoint,
	"KMS.DisabledException": objects.BadEndpoint, "KMS.NotFoundException": objects.BadEndpoint,
}

// convert translates an error of the SDK.
func (s *store) convert(err error) error {
	if unsent, ok := errors.AsType[*smithyhttp.RequestSendError](err); ok {
		return unsent.Err
	}
	resp, answered := errors.AsType[*smithyhttp.ResponseError](err)
	if !answered || resp.HTTPStatusCode() == 0 {
		return err
	}
	api, ok := errors.AsType[smithy.APIError](err)
	if !ok {
		return sdk.Interrupted(fmt.Errorf("cannot read a response with status %d: %.300s", resp.HTTPStatusCode(), s.redact(resp.Err.Error())))
	}
	// The SDK derives this code from the status if the body has none.
	if api.ErrorCode() == "NotFound" && resp.Response.Request.Method != http.MethodHead {
		return objects.GatewayError(resp.HTTPStatusCode())
	}
	cause := causes[api.ErrorCode()]
	if cause.RefusesCredentials() {
		s.login.Invalidate()
	}
	return objects.ResponseError(resp.Response.Response, cause, s.redact(api.ErrorCode()+" ("+api.ErrorMessage()+")"))
}

// redact hides the credentials that a server may echo.
func (s *store) redact(text string) string {
	token, _ := s.token.Load().(string)
	return credential.Hide(text, token, s.connection.SessionToken.Reveal(), s.connection.ExternalID.Reveal())
}
