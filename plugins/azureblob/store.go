package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/plugins/internal/objects"
)

// copyPoll is the interval at which a pending copy is checked.
const copyPoll = time.Second

var (
	errNotNextPage = errors.New("the response is not the next page of a listing; check url")
	// listingDetails identifies folders and unfinished copies.
	listingDetails = container.ListBlobsInclude{Metadata: true, Copy: true}
)

// store implements [objects.Store] for a container.
type store struct {
	*objects.Client
	storage   storage
	api       *container.Client
	signature string // of the SAS, for redaction
}

func (s *store) Address() string {
	address, _, _ := strings.Cut(s.api.URL(), "?") // the query is the SAS
	return address
}

func value[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}

func unquoted(etag *azcore.ETag) string { return objects.Unquoted(string(value(etag))) }

func ifMatch(etag string) *blob.AccessConditions {
	return &blob.AccessConditions{ModifiedAccessConditions: &blob.ModifiedAccessConditions{IfMatch: (*azcore.ETag)(objects.Quoted(etag))}}
}

// ifReplaces requires the blob to have the ETag, or to be missing if that is empty.
func ifReplaces(etag string) *blob.AccessConditions {
	conditions := ifMatch(etag)
	if etag == "" {
		conditions.ModifiedAccessConditions.IfNoneMatch = new(azcore.ETagAny)
	}
	return conditions
}

func fromMetadata(metadata map[string]*string) map[string]string {
	plain := make(map[string]string, len(metadata))
	for name, text := range metadata {
		plain[strings.ToLower(name)] = value(text)
	}
	return plain
}

func toMetadata(plain map[string]string) map[string]*string {
	metadata := make(map[string]*string, len(plain))
	for name, text := range plain {
		metadata[name] = &text
	}
	return metadata
}

func (s *store) List(ctx context.Context, prefix string, each func(objects.Object)) error {
	return s.list(ctx, prefix, listingDetails, each)
}

func (s *store) list(ctx context.Context, prefix string, include container.ListBlobsInclude, each func(objects.Object)) error {
	pages := s.api.NewListBlobsHierarchyPager("/", &container.ListBlobsHierarchyOptions{Prefix: objects.Optional(prefix), Include: include})
	for marker := ""; pages.More(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return s.convert(err)
		}
		if page.Segment == nil || marker != "" && marker == value(page.NextMarker) {
			return errNotNextPage
		}
		marker = value(page.NextMarker)
		for _, p := range page.Segment.BlobPrefixes {
			each(objects.Object{Key: value(p.Name), Directory: true})
		}
		for _, b := range page.Segment.BlobItems {
			if !isFolder(b) {
				each(objectOf(b))
			}
		}
	}
	return nil
}

func (s *store) ListAll(ctx context.Context, prefix string, each func(objects.Object) bool) error {
	pages := s.api.NewListBlobsFlatPager(&container.ListBlobsFlatOptions{Prefix: objects.Optional(prefix), Include: listingDetails})
	for marker := ""; pages.More(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return s.convert(err)
		}
		repeated := marker != "" && marker == value(page.NextMarker)
		if page.Segment == nil || repeated {
			return errNotNextPage
		}
		marker = value(page.NextMarker)
		for _, b := range page.Segment.BlobItems {
			if !isFolder(b) && !each(objectOf(b)) {
				return nil
			}
		}
	}
	return nil
}

func isFolder(b *container.BlobItem) bool {
	return value(value(b.Properties).ContentLength) == 0 && strings.EqualFold(fromMetadata(b.Metadata)["hdi_isfolder"], "true")
}

func objectOf(b *container.BlobItem) objects.Object {
	p := value(b.Properties)
	inDataLake := value(p.ResourceType) == "file"
	return objects.Object{
		Key: value(b.Name), Size: value(p.ContentLength), Modified: value(p.LastModified), ETag: unquoted(p.ETag),
		Archived: value(p.AccessTier) == blob.AccessTierArchive, Incomplete: p.CopyStatus != nil && *p.CopyStatus != blob.CopyStatusTypeSuccess,
		Grows: inDataLake || value(p.BlobType) == blob.BlobTypeAppendBlob || value(p.BlobType) == blob.BlobTypePageBlob,
	}
}

func (s *store) Stat(ctx context.Context, key string) (objects.Object, error) {
	p, err := s.api.NewBlobClient(key).GetProperties(ctx, nil)
	return objects.Object{Key: key, Size: value(p.ContentLength), Modified: value(p.LastModified), ETag: unquoted(p.ETag), Metadata: fromMetadata(p.Metadata)}, s.convert(err)
}

func (s *store) Get(ctx context.Context, key, etag string, offset int64) (io.ReadCloser, string, error) {
	b, err := s.api.NewBlobClient(key).DownloadStream(ctx, &blob.DownloadStreamOptions{AccessConditions: ifMatch(etag), Range: blob.HTTPRange{Offset: offset}})
	return b.Body, unquoted(b.ETag), s.convert(err)
}

func (s *store) Delete(ctx context.Context, key, etag string) error {
	_, err := s.api.NewBlobClient(key).Delete(ctx, &blob.DeleteOptions{AccessConditions: ifMatch(etag)})
	return s.convert(err)
}

// Copy waits for the copy to finish, also if an earlier owner has started it.
func (s *store) Copy(ctx context.Context, from objects.Object, to string) error {
	target := s.api.NewBlobClient(to)
	for started := false; ; {
		p, err := target.GetProperties(ctx, nil)
		err = s.convert(err)
		switch status := value(p.CopyStatus); {
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			return err
		case err == nil && fromMetadata(p.Metadata)[objects.CopyKey] != from.Metadata[objects.CopyKey]:
			return fs.ErrExist
		case status == blob.CopyStatusTypeSuccess:
			return nil
		case status == blob.CopyStatusTypePending:
			if !pause.For(ctx, copyPoll) {
				return context.Cause(ctx)
			}
			continue
		case started:
			return fmt.Errorf("the copy ended with status %q: %s", status, s.redact(value(p.CopyStatusDescription)))
		}
		result, err := target.StartCopyFromURL(ctx, s.api.NewBlobClient(from.Key).URL(), &blob.StartCopyFromURLOptions{
			Metadata: toMetadata(from.Metadata), AccessConditions: ifReplaces(unquoted(p.ETag)),
			SourceModifiedAccessConditions: &blob.SourceModifiedAccessConditions{SourceIfMatch: (*azcore.ETag)(objects.Quoted(from.ETag))},
		})
		if err != nil || value(result.CopyStatus) == blob.CopyStatusTypeSuccess {
			return s.convert(err)
		}
		started = true
	}
}
