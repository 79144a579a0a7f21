package main

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"path"

	"github.com/fairlead-io/fairlead/sdk/files"
)

var errOpenElsewhere = errors.New("another program has the file open")

// sourceShare is the share of a receive location. It treats a file that another client has open
// as in use. The size and time of such a file are unreliable, because the writer may pause or
// cache its writes.
type sourceShare struct{ *share }

// Open implements [files.FileSystem].
func (s sourceShare) Open(ctx context.Context, name string, offset int64) (io.ReadCloser, error) {
	if err := s.checkClosed(ctx, name); err != nil {
		return nil, err
	}
	return s.share.Open(ctx, name, offset)
}

// Stat implements [files.FileSystem]. The location compares its result with the listing after
// reading a file and before removing it, so it must include every write so far.
func (s sourceShare) Stat(ctx context.Context, name string) (fs.FileInfo, error) {
	info, err := s.share.Stat(ctx, name)
	if err != nil || !info.Mode().IsRegular() {
		return info, err
	}
	if err := s.checkClosed(ctx, name); err != nil {
		return nil, err
	}
	return s.share.Stat(ctx, name)
}

// checkClosed returns an in-use error if another client has the file open.
//
// The library's OpenFile always shares write access, but its Rename opens the file without
// sharing. The target is in a directory that does not exist, so the file never moves. Other errors
// are left for the next call to report. A user who may not delete the file cannot make this check.
func (s sourceShare) checkClosed(ctx context.Context, name string) error {
	nowhere := path.Join(path.Dir(name), "fairlead-"+rand.Text(), "x")
	if err := classify(s.WithContext(ctx).Rename(inShare(name), inShare(nowhere))); isInUse(err) {
		return files.InUse(errOpenElsewhere) // err would mention the rename
	}
	return nil
}
