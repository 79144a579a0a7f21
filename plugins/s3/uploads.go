package main

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"io"
	"path"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// errUnconfirmed is for status 200 without a result. S3 sends the status before it knows the outcome.
var errUnconfirmed = sdk.Interrupted(errors.New("the server's response has no result; check url"))

// hashOnce skips the SHA-256 of a body whose signed Content-MD5 already protects it.
var hashOnce = s3.WithAPIOptions(v4.SwapComputePayloadSHA256ForUnsignedPayloadMiddleware)

func contentMD5(content []byte) *string {
	sum := md5.Sum(content)
	return new(base64.StdEncoding.EncodeToString(sum[:]))
}

// retryPart lets the SDK repeat a part, which is harmless, if a failure would waste earlier ones.
func retryPart(number int) func(*s3.Options) {
	return func(o *s3.Options) {
		if number > 1 {
			o.Retryer = retry.NewStandard()
		}
	}
}

// ifFree returns the If-None-Match header. Without a condition, S3 can confirm a multipart
// upload that a delete has overtaken, and never show the object.
func ifFree(w objects.Write) *string {
	if w.Replaces != "" {
		return nil
	}
	return new("*")
}

// class keeps markers and test objects out of storage classes that are unreadable or have minimum charges.
func (s *store) class(key string) types.StorageClass {
	if files.IsTemporary(path.Base(key)) {
		return ""
	}
	return types.StorageClass(s.storage.StorageClass)
}

func (s *store) Put(ctx context.Context, w objects.Write, content []byte) error {
	return s.put(ctx, w, &s3.PutObjectInput{
		Body: bytes.NewReader(content), ContentMD5: contentMD5(content), IfMatch: objects.Quoted(w.Replaces), IfNoneMatch: ifFree(w),
	})
}

func (s *store) Overwrite(ctx context.Context, w objects.Write, content io.ReadSeeker, sum []byte) error {
	return s.put(ctx, w, &s3.PutObjectInput{Body: content, ContentMD5: new(base64.StdEncoding.EncodeToString(sum))})
}

// put adds the object's name and attributes to a request, and sends it.
func (s *store) put(ctx context.Context, w objects.Write, request *s3.PutObjectInput) error {
	request.Bucket = s.bucket()
	request.Key = &w.Key
	request.ACL = s.acl()
	request.ContentType = objects.Optional(w.ContentType)
	request.Metadata = w.Metadata
	request.StorageClass = s.class(w.Key)
	request.ServerSideEncryption = types.ServerSideEncryption(s.storage.Encryption)
	request.SSEKMSKeyId = objects.Optional(s.storage.KMSKeyID)
	o, err := s.api.PutObject(ctx, request, hashOnce)
	if err == nil && o.ETag == nil {
		return errUnconfirmed
	}
	if err == nil {
		w.Confirm(unquoted(o.ETag), aws.ToString(o.VersionId))
	}
	return s.convert(err)
}

func (s *store) Begin(ctx context.Context, w objects.Write) (objects.Upload, error) {
	return s.begin(ctx, &s3.CreateMultipartUploadInput{
		Bucket: s.bucket(), Key: &w.Key, ContentType: objects.Optional(w.ContentType), Metadata: w.Metadata, StorageClass: s.class(w.Key),
		ServerSideEncryption: types.ServerSideEncryption(s.storage.Encryption), SSEKMSKeyId: objects.Optional(s.storage.KMSKeyID),
	})
}

func (s *store) begin(ctx context.Context, request *s3.CreateMultipartUploadInput) (objects.Upload, error) {
	request.ACL = s.acl()
	u, err := s.api.CreateMultipartUpload(ctx, request)
	if err != nil {
		return objects.Upload{}, s.convert(err)
	}
	if aws.ToString(u.UploadId) == "" {
		return objects.Upload{}, errUnconfirmed
	}
	return objects.Upload{Key: *request.Key, ID: *u.UploadId}, nil
}

func (s *store) Mark(ctx context.Context, key string) (objects.Upload, error) {
	return s.Begin(ctx, objects.Write{Key: key})
}

func (s *store) PutPart(ctx context.Context, u objects.Upload, number int, content []byte) (string, error) {
	part, err := s.api.UploadPart(ctx, &s3.UploadPartInput{
		Bucket: s.bucket(), Key: &u.Key, UploadId: &u.ID, PartNumber: new(int32(number)), Body: bytes.NewReader(content), ContentMD5: contentMD5(content),
	}, hashOnce, retryPart(number))
	if err != nil {
		return "", s.convert(err)
	}
	return aws.ToString(part.ETag), nil
}

func (s *store) Parts(ctx context.Context, u objects.Upload) (parts []string, err error) {
	last := int32(0)
	for pages := s3.NewListPartsPaginator(s.api, &s3.ListPartsInput{Bucket: s.bucket(), Key: &u.Key, UploadId: &u.ID}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, s.convert(err)
		}
		if page.UploadId == nil { // must not count as a missing upload
			return nil, errUnconfirmed
		}
		for _, part := range page.Parts {
			if number := aws.ToInt32(part.PartNumber); number > last { // some servers list a repeated part twice
				parts, last = append(parts, aws.ToString(part.ETag)), number
			}
		}
	}
	return parts, nil
}

func (s *store) Complete(ctx context.Context, u objects.Upload, w objects.Write, parts []string) error {
	list := &types.CompletedMultipartUpload{}
	for i := range parts {
		list.Parts = append(list.Parts, types.CompletedPart{PartNumber: new(int32(i + 1)), ETag: &parts[i]})
	}
	o, err := s.api.CompleteMultipartUpload(ctx, &s3.CompleteMultipartUploadInput{
		Bucket: s.bucket(), Key: &u.Key, UploadId: &u.ID, MultipartUpload: list, IfMatch: objects.Quoted(w.Replaces), IfNoneMatch: ifFree(w),
	})
	if err == nil && o.ETag == nil {
		return errUnconfirmed
	}
	if err == nil {
		w.Confirm(unquoted(o.ETag), aws.ToString(o.VersionId))
	}
	return s.convert(err)
}

func (s *store) Abort(ctx context.Context, u objects.Upload) error {
	if u.ID == "" { // the request could be mistaken for a delete
		return nil
	}
	_, err := s.api.AbortMultipartUpload(ctx, &s3.AbortMultipartUploadInput{Bucket: s.bucket(), Key: &u.Key, UploadId: &u.ID})
	return s.convert(err)
}

func (s *store) Uploads(ctx context.Context, prefix string, each func(objects.Upload)) error {
	request := &s3.ListMultipartUploadsInput{Bucket: s.bucket(), Prefix: &prefix}
	for {
		page, err := s.api.ListMultipartUploads(ctx, request)
		if err != nil {
			return s.convert(err)
		}
		if page.Bucket == nil && page.IsTruncated == nil { // must not count as a missing marker
			return errUnconfirmed
		}
		for _, u := range page.Uploads {
			each(objects.Upload{Key: aws.ToString(u.Key), ID: aws.ToString(u.UploadId), Started: aws.ToTime(u.Initiated)})
		}
		if !aws.ToBool(page.IsTruncated) {
			return nil
		}
		if aws.ToString(page.NextKeyMarker) == aws.ToString(request.KeyMarker) && aws.ToString(page.NextUploadIdMarker) == aws.ToString(request.UploadIdMarker) {
			return errNoNextPage
		}
		request.KeyMarker, request.UploadIdMarker = page.NextKeyMarker, page.NextUploadIdMarker
	}
}
