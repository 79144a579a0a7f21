package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	"github.com/fairlead-io/fairlead/sdk"
)

// store implements [objects.Store] for a bucket.
type store struct {
	*objects.Client
	connection connection
	storage    storage
	api        *s3.Client
	login      *aws.CredentialsCache
	token      atomic.Value // the latest session token
}

var errNoNextPage = errors.New("the server truncated a listing without naming the next page")

func (s *store) Address() string {
	return strings.TrimSuffix(s.connection.URL, "/") + "/" + s.connection.Bucket
}

func (s *store) bucket() *string { return &s.connection.Bucket }

func (s *store) acl() types.ObjectCannedACL { return types.ObjectCannedACL(s.connection.ACL) }

func unquoted(etag *string) string { return objects.Unquoted(aws.ToString(etag)) }

func (s *store) List(ctx context.Context, prefix string, each func(objects.Object)) error {
	return s.list(ctx, prefix, "/", func(o objects.Object) bool {
		each(o)
		return true
	})
}

func (s *store) ListAll(ctx context.Context, prefix string, each func(objects.Object) bool) error {
	return s.list(ctx, prefix, "", each)
}

func (s *store) list(ctx context.Context, prefix, delimiter string, each func(objects.Object) bool) error {
	request := &s3.ListObjectsV2Input{
		Bucket: s.bucket(), Prefix: &prefix, Delimiter: objects.Optional(delimiter), EncodingType: types.EncodingTypeUrl, // XML cannot hold all keys
		OptionalObjectAttributes: []types.OptionalObjectAttributes{types.OptionalObjectAttributesRestoreStatus},
	}
	for {
		page, err := s.api.ListObjectsV2(ctx, request)
		if err != nil {
			return s.convert(err)
		}
		if page.IsTruncated == nil { // the SDK accepts any XML, and an empty body
			return errors.New("the response is not a listing; check url")
		}
		for _, p := range page.CommonPrefixes {
			each(objects.Object{Key: decode(p.Prefix, page.EncodingType), Directory: true})
		}
		for _, o := range page.Contents {
			cold := o.StorageClass == types.ObjectStorageClassGlacier || o.StorageClass == types.ObjectStorageClassDeepArchive
			more := each(objects.Object{
				Key: decode(o.Key, page.EncodingType), Size: aws.ToInt64(o.Size), Modified: aws.ToTime(o.LastModified), ETag: unquoted(o.ETag),
				Archived: cold && (o.RestoreStatus == nil || o.RestoreStatus.RestoreExpiryDate == nil),
			})
			if !more {
				return nil
			}
		}
		if !*page.IsTruncated {
			return nil
		}
		next := aws.ToString(page.NextContinuationToken)
		if next == "" || next == aws.ToString(request.ContinuationToken) {
			return errNoNextPage
		}
		request.ContinuationToken = &next
	}
}

func decode(key *string, encoding types.EncodingType) string {
	if plain, err := url.QueryUnescape(aws.ToString(key)); err == nil && encoding == types.EncodingTypeUrl {
		return plain
	}
	return aws.ToString(key)
}

// head returns an object's headers. A 404 for HEAD has no error code, and not all compatible servers
// send a request ID. Without one, the response may be a gateway's, so a GET must confirm it.
func (s *store) head(ctx context.Context, key, etag string) (*s3.HeadObjectOutput, error) {
	o, err := s.api.HeadObject(ctx, &s3.HeadObjectInput{Bucket: s.bucket(), Key: &key, IfMatch: objects.Quoted(etag)})
	resp, answered := errors.AsType[*smithyhttp.ResponseError](err)
	if !answered || resp.HTTPStatusCode() != http.StatusNotFound || resp.Response.Header.Get("x-amz-request-id") != "" {
		return o, s.convert(err)
	}
	body, _, err := s.Get(ctx, key, etag, 0)
	if err != nil {
		return nil, err
	}
	_ = body.Close()
	return nil, objects.GatewayError(http.StatusNotFound)
}

func (s *store) Stat(ctx context.Context, key string) (objects.Object, error) {
	o, err := s.head(ctx, key, "")
	if err == nil && o.ETag == nil {
		return objects.Object{}, objects.GatewayError(http.StatusOK)
	}
	if err == nil {
		return objects.Object{Key: key, Size: aws.ToInt64(o.ContentLength), Modified: aws.ToTime(o.LastModified), ETag: unquoted(o.ETag), Metadata: o.Metadata}, nil
	}
	if !errors.Is(err, fs.ErrNotExist) && !sdk.IsDisconnected(err) && !sdk.IsUnanswered(err) {
		// A response to HEAD has no error code. A listing shows whether the whole endpoint is affected.
		_, cause := s.api.ListObjectsV2(ctx, &s3.ListObjectsV2Input{Bucket: s.bucket(), Prefix: &key, MaxKeys: new(int32(1))})
		if cause = s.convert(cause); sdk.IsDisconnected(cause) {
			err = cause
		}
	}
	return objects.Object{}, err
}

func (s *store) Get(ctx context.Context, key, etag string, offset int64) (io.ReadCloser, string, error) {
	request := &s3.GetObjectInput{Bucket: s.bucket(), Key: &key, IfMatch: objects.Quoted(etag)}
	if offset > 0 {
		request.Range = new(fmt.Sprintf("bytes=%d-", offset))
	}
	o, err := s.api.GetObject(ctx, request)
	if err != nil {
		return nil, "", s.convert(err)
	}
	if id, _ := middleware.GetRequestIDMetadata(o.ResultMetadata); id == "" && o.ETag == nil {
		_ = o.Body.Close()
		return nil, "", objects.GatewayError(http.StatusOK)
	}
	if offset > 0 && o.ContentRange == nil {
		_ = o.Body.Close()
		return nil, "", fmt.Errorf("resume the download: %w", errors.ErrUnsupported)
	}
	return o.Body, cmp.Or(unquoted(o.ETag), etag), nil
}

func (s *store) Delete(ctx context.Context, key, etag string) error {
	_, err := s.api.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: s.bucket(), Key: &key, IfMatch: objects.Quoted(etag)})
	return s.convert(err)
}
