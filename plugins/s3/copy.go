package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go/encoding/httpbinding"

	"github.com/fairlead-io/fairlead/plugins/internal/objects"
)

const (
	// maxCopy is the largest object that S3 copies in one request.
	maxCopy      = 5 << 30
	copyPartSize = 512 << 20
)

// Copy keeps the object's headers and encryption. The copy has the default storage class.
func (s *store) Copy(ctx context.Context, from objects.Object, to string) error {
	switch target, err := s.Stat(ctx, to); {
	case err == nil && target.Metadata[objects.CopyKey] != from.Metadata[objects.CopyKey]:
		return fs.ErrExist
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}
	source, etag := new(httpbinding.EscapePath(*s.bucket()+"/"+from.Key, false)), objects.Quoted(from.ETag)
	o, err := s.head(ctx, from.Key, from.ETag)
	if err != nil {
		return err
	}
	if from.Size <= maxCopy {
		return s.copyWhole(ctx, from, &s3.CopyObjectInput{
			Bucket: s.bucket(), Key: &to, IfNoneMatch: new("*"), CopySource: source, CopySourceIfMatch: etag,
			MetadataDirective: types.MetadataDirectiveReplace, Metadata: from.Metadata, ACL: s.acl(),
			ContentType: o.ContentType, ContentEncoding: o.ContentEncoding, ContentDisposition: o.ContentDisposition,
			ContentLanguage: o.ContentLanguage, CacheControl: o.CacheControl, ServerSideEncryption: o.ServerSideEncryption, SSEKMSKeyId: o.SSEKMSKeyId,
		})
	}
	u, err := s.begin(ctx, &s3.CreateMultipartUploadInput{
		Bucket: s.bucket(), Key: &to, Metadata: from.Metadata,
		ContentType: o.ContentType, ContentEncoding: o.ContentEncoding, ContentDisposition: o.ContentDisposition,
		ContentLanguage: o.ContentLanguage, CacheControl: o.CacheControl, ServerSideEncryption: o.ServerSideEncryption, SSEKMSKeyId: o.SSEKMSKeyId,
	})
	if err != nil {
		return err
	}
	if err = s.copyParts(ctx, u, source, from); err != nil {
		_ = s.Abort(ctx, u) // otherwise left to a lifecycle rule
	}
	return err
}

func (s *store) copyWhole(ctx context.Context, from objects.Object, request *s3.CopyObjectInput) error {
	copied, err := s.api.CopyObject(ctx, request)
	if errors.Is(s.convert(err), objects.ErrConflict) {
		// For copies, SeaweedFS computes another ETag for some multipart objects. The time is a weaker
		// condition, but the delete that follows still names the ETag.
		if current, statErr := s.Stat(ctx, from.Key); statErr == nil && current.ETag == from.ETag {
			request.CopySourceIfMatch, request.CopySourceIfUnmodifiedSince = nil, &from.Modified
			copied, err = s.api.CopyObject(ctx, request)
		}
	}
	if err == nil && (copied.CopyObjectResult == nil || copied.CopyObjectResult.ETag == nil) {
		return errUnconfirmed
	}
	return s.convert(err)
}

func (s *store) copyParts(ctx context.Context, u objects.Upload, source *string, from objects.Object) error {
	each, count := objects.Split(from.Size, copyPartSize)
	parts := make([]string, count)
	for i := range parts {
		start := int64(i) * each
		part, err := s.api.UploadPartCopy(ctx, &s3.UploadPartCopyInput{
			Bucket: s.bucket(), Key: &u.Key, UploadId: &u.ID, PartNumber: new(int32(i + 1)), CopySource: source,
			CopySourceIfMatch: objects.Quoted(from.ETag), CopySourceRange: new(fmt.Sprintf("bytes=%d-%d", start, min(start+each, from.Size)-1)),
		}, retryPart(i+1))
		if err != nil {
			return s.convert(err)
		}
		if part.CopyPartResult == nil {
			return errUnconfirmed
		}
		parts[i] = aws.ToString(part.CopyPartResult.ETag)
	}
	return s.Complete(ctx, u, objects.Write{Key: u.Key}, parts)
}
