package main

import (
	"bytes"
	"context"
	"crypto/md5"
	"crypto/sha512"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/streaming"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/bloberror"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// placeholder is the number of the block that stands for empty content, because a block cannot be
// empty. It is never committed.
const placeholder = 0

// Azure requires all block IDs of a blob to have one size. IDs below minIDSize could collide.
const defaultIDSize, minIDSize = 48, 8

func blockID(u objects.Upload, number, size int) string {
	sum := sha512.Sum512(fmt.Appendf(nil, "%s/%d", u.ID, number))
	return base64.StdEncoding.EncodeToString(sum[:size])
}

// idSize returns the size of the IDs to use beside an existing block.
func idSize(existing string) int {
	id, err := base64.StdEncoding.DecodeString(existing)
	if err != nil || len(id) < minIDSize || len(id) > sha512.Size {
		return defaultIDSize
	}
	return len(id)
}

func checksum(content []byte) blob.TransferValidationType {
	sum := md5.Sum(content)
	return blob.TransferValidationTypeMD5(sum[:])
}

func (s *store) scope() *blob.CPKScopeInfo {
	return &blob.CPKScopeInfo{EncryptionScope: objects.Optional(s.storage.EncryptionScope)}
}

// tier keeps test blobs out of tiers that are unreadable or have minimum charges.
func (s *store) tier(key string) *blob.AccessTier {
	if files.IsTemporary(path.Base(key)) {
		return nil
	}
	return objects.Optional(blob.AccessTier(s.storage.AccessTier))
}

// put adds the blob's attributes to options, and writes it in one request.
func (s *store) put(ctx context.Context, w objects.Write, content io.ReadSeeker, options *blockblob.UploadOptions) error {
	options.HTTPHeaders = &blob.HTTPHeaders{BlobContentType: objects.Optional(w.ContentType)}
	options.Metadata = toMetadata(w.Metadata)
	options.Tier = s.tier(w.Key)
	options.CPKScopeInfo = s.scope()
	stored, err := s.api.NewBlockBlobClient(w.Key).Upload(ctx, streaming.NopCloser(content), options)
	if err == nil {
		w.Confirm(unquoted(stored.ETag), value(stored.VersionID))
	}
	return s.convert(err)
}

func (s *store) Overwrite(ctx context.Context, w objects.Write, content io.ReadSeeker, sum []byte) error {
	return s.put(ctx, w, content, &blockblob.UploadOptions{TransactionalValidation: blob.TransferValidationTypeMD5(sum)})
}

func (s *store) Put(ctx context.Context, w objects.Write, content []byte) error {
	options := &blockblob.UploadOptions{AccessConditions: ifReplaces(w.Replaces), TransactionalValidation: checksum(content)}
	err := s.put(ctx, w, bytes.NewReader(content), options)
	if w.Replaces != "" || !errors.Is(err, objects.ErrConflict) {
		return err
	}
	// Uncommitted blocks can make a name count as taken, except for a commit.
	if _, statErr := s.Stat(ctx, w.Key); !errors.Is(statErr, fs.ErrNotExist) {
		return err
	}
	u := objects.Upload{Key: w.Key, ID: uuid.NewString()}
	block, err := s.PutPart(ctx, u, 1, content)
	if err != nil {
		return err
	}
	return s.Complete(ctx, u, w, []string{block})
}

// Begin needs no request: an upload is the blocks whose IDs derive from its own.
func (s *store) Begin(_ context.Context, w objects.Write) (objects.Upload, error) {
	return objects.Upload{Key: w.Key, ID: uuid.NewString()}, nil
}

// Mark returns an upload without an ID, which stands for the whole blob.
func (s *store) Mark(ctx context.Context, key string) (objects.Upload, error) {
	marker := objects.Upload{Key: key}
	_, err := s.PutPart(ctx, marker, 1, nil)
	return marker, err
}

func (s *store) PutPart(ctx context.Context, u objects.Upload, number int, content []byte) (string, error) {
	if len(content) == 0 {
		number, content = placeholder, []byte{0}
	}
	if number > 1 { // repeating a block is harmless, and a failure would waste the earlier ones
		ctx = policy.WithRetryOptions(ctx, policy.RetryOptions{MaxRetries: 2})
	}
	client := s.api.NewBlockBlobClient(u.Key)
	stage := func(size int) (string, error) {
		id := blockID(u, number, size)
		_, err := client.StageBlock(ctx, id, streaming.NopCloser(bytes.NewReader(content)),
			&blockblob.StageBlockOptions{CPKScopeInfo: s.scope(), TransactionalValidation: checksum(content)})
		return id, err
	}
	id, err := stage(defaultIDSize)
	if bloberror.HasCode(err, bloberror.InvalidBlobOrBlock) { // another program has left blocks under this name
		list, _ := client.GetBlockList(ctx, blockblob.BlockListTypeAll, nil) // if this fails, report the first error
		if blocks := slices.Concat(list.UncommittedBlocks, list.CommittedBlocks); len(blocks) > 0 {
			id, err = stage(idSize(value(blocks[0].Name)))
		}
	}
	return id, s.convert(err)
}

func (s *store) Parts(ctx context.Context, u objects.Upload) (parts []string, err error) {
	list, err := s.api.NewBlockBlobClient(u.Key).GetBlockList(ctx, blockblob.BlockListTypeUncommitted, nil)
	staged, size := map[string]bool{}, defaultIDSize
	for _, block := range list.UncommittedBlocks {
		staged[value(block.Name)], size = true, idSize(value(block.Name))
	}
	for number := range len(staged) + 1 {
		if id := blockID(u, number, size); staged[id] {
			parts = append(parts, id)
		}
	}
	return parts, s.convert(err)
}

func (s *store) Complete(ctx context.Context, u objects.Upload, w objects.Write, parts []string) error {
	if parts[0] == blockID(u, placeholder, idSize(parts[0])) {
		parts = nil
	}
	stored, err := s.api.NewBlockBlobClient(u.Key).CommitBlockList(ctx, parts, &blockblob.CommitBlockListOptions{
		AccessConditions: ifReplaces(w.Replaces), HTTPHeaders: &blob.HTTPHeaders{BlobContentType: objects.Optional(w.ContentType)},
		Metadata: toMetadata(w.Metadata), Tier: s.tier(w.Key), CPKScopeInfo: s.scope(),
	})
	if err == nil {
		w.Confirm(unquoted(stored.ETag), value(stored.VersionID))
	}
	return s.convert(err)
}

// Abort removes only markers. Removing blocks means deleting their blob, which another writer may
// have just committed.
func (s *store) Abort(ctx context.Context, u objects.Upload) error {
	if u.ID != "" || !files.IsTemporary(path.Base(u.Key)) {
		return nil
	}
	return s.Delete(ctx, u.Key, "")
}

// Uploads also lists committed blobs, so it is only for markers.
func (s *store) Uploads(ctx context.Context, prefix string, each func(objects.Upload)) error {
	return s.list(ctx, prefix, container.ListBlobsInclude{UncommittedBlobs: true}, func(o objects.Object) { each(objects.Upload{Key: o.Key}) })
}
