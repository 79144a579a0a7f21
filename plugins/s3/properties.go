package main

import (
	"errors"
	"regexp"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	"github.com/fairlead-io/fairlead/sdk"
)

// connection holds the properties common to receive locations and send ports.
type connection struct {
	URL             string     `json:"url" reach:"443" source:"true" jsonschema:"required,minLength=1" jsonschema_description:"URL of the service, without the bucket, such as https://s3.eu-west-1.amazonaws.com."`
	Bucket          string     `json:"bucket" source:"true" destination:"true" jsonschema:"required,minLength=1" jsonschema_description:"Name of the bucket, which must exist."`
	Region          string     `json:"region,omitempty" jsonschema_description:"Region to sign requests for. Defaults to the region in an AWS url, or else us-east-1."`
	Addressing      string     `json:"addressing" jsonschema:"enum=auto,enum=path,enum=virtual,default=auto" jsonschema_description:"Where requests name the bucket: in the path, or in the host name (virtual). auto uses virtual for AWS and path for other servers."`
	AccessKeyID     string     `json:"access_key_id,omitempty" jsonschema_description:"ID of the access key to log in with."`
	SecretAccessKey sdk.Secret `json:"secret_access_key,omitempty" jsonschema_description:"Secret of the access key."`
	SessionToken    sdk.Secret `json:"session_token,omitempty" jsonschema_description:"Session token of a temporary access key."`
	RoleARN         string     `json:"role_arn,omitempty" jsonschema_description:"Role to assume with the access key or platform_identity. Its credentials are renewed automatically."`
	ExternalID      sdk.Secret `json:"external_id,omitempty" jsonschema_description:"External ID that the role's trust policy requires."`
	STSURL          string     `json:"sts_url,omitempty" jsonschema_description:"URL of the token service for role_arn. Defaults to the region's service for AWS, and to url for other servers."`
	ACL             string     `json:"acl,omitempty" jsonschema:"enum=private,enum=bucket-owner-read,enum=bucket-owner-full-control" jsonschema_description:"Canned ACL of each object that the endpoint writes or moves. A bucket in another account may require bucket-owner-full-control. By default, no ACL is sent."`
	objects.Connection
}

type receiveProperties struct {
	connection
	objects.Location
}

// JSONSchemaExtend removes max_write_pause, because every S3 object appears complete.
func (p receiveProperties) JSONSchemaExtend(s *jsonschema.Schema) {
	p.Location.JSONSchemaExtend(s)
	s.Properties.Delete("max_write_pause")
}

type sendProperties struct {
	connection
	objects.Port
	storage
}

// storage holds the properties that control how new objects are stored.
type storage struct {
	StorageClass string `json:"storage_class,omitempty" jsonschema_description:"Storage class of each object, such as STANDARD_IA. By default, the server decides."`
	Encryption   string `json:"encryption,omitempty" jsonschema:"enum=AES256,enum=aws:kms,enum=aws:kms:dsse" jsonschema_description:"Server-side encryption of each object. By default, the bucket's setting applies."`
	KMSKeyID     string `json:"kms_key_id,omitempty" jsonschema_description:"ID or ARN of the KMS key. Requires encryption: aws:kms or aws:kms:dsse."`
}

var (
	plainName    = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)
	metadataName = regexp.MustCompile(`^[a-z0-9_-]+$`)
)

// Validate checks the constraints that the schema cannot express.
func (p receiveProperties) Validate() error {
	return errors.Join(append(p.problems(), p.Location.Problems()...)...)
}

// Validate checks the constraints that the schema cannot express.
func (p sendProperties) Validate() error {
	errs := append(p.problems(), p.Port.Problems(metadataName)...)
	if p.KMSKeyID != "" && (p.Encryption == "" || p.Encryption == "AES256") {
		errs = append(errs, sdk.PropertyErrorf("kms_key_id", "has no effect without KMS; set encryption: aws:kms"))
	}
	return errors.Join(errs...)
}

func (c connection) problems() []error {
	errs := c.Problems(c.URL)
	problem := func(property, text string) { errs = append(errs, sdk.PropertyErrorf(property, "%s", text)) }
	if !plainName.MatchString(c.Bucket) {
		problem("bucket", "is not a plain bucket name; put the server in url and the prefix in directory")
	}
	switch {
	case c.PlatformIdentity && (c.AccessKeyID != "" || c.SecretAccessKey != "" || c.SessionToken != ""):
		problem("platform_identity", "conflicts with an access key; remove one of them")
	case c.PlatformIdentity:
	case c.AccessKeyID == "":
		problem("access_key_id", "is required, unless you set platform_identity: true")
	case c.SecretAccessKey == "":
		problem("secret_access_key", "is required with access_key_id")
	}
	if c.RoleARN == "" && (c.ExternalID != "" || c.STSURL != "") {
		problem("role_arn", "is required with external_id or sts_url")
	}
	if c.STSURL != "" {
		errs = append(errs, objects.URLProblem("sts_url", c.STSURL), c.CleartextProblem("sts_url", c.STSURL, c.TLS))
	} else if c.RoleARN != "" { // an access key only signs requests, but the token service returns a secret
		errs = append(errs, c.CleartextProblem("url", c.URL, c.TLS))
	}
	return errs
}
