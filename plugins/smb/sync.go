package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/cloudsoda/go-smb2"

	"github.com/fairlead-io/fairlead/plugins/internal/dirsync"
	"github.com/fairlead-io/fairlead/sdk/files"
)

var _ files.DirectorySyncer = (*namespace)(nil)

// Values from [MS-SMB2], section 2.2.13.
const (
	accessAddFile = 0x2
	shareAll      = 0x7
	directoryFile = 0x1
)

// SyncDirectory implements [files.DirectorySyncer].
func (n *namespace) SyncDirectory(ctx context.Context, dir string) error {
	return n.run(ctx, dir, func(s *share, dir string) error { return s.dirs.Sync(inShare(dir)) })
}

// openDirectory opens a directory with the one right that a flush needs ([MS-SMB2], section
// 3.3.5.13). The library's OpenFile asks for more, and would keep a consumer from renaming it.
func (s *share) openDirectory(dir string) (dirsync.Handle, error) {
	// The handle outlives the call. If that call times out, the pool closes the connection.
	f, err := createFile(s.WithContext(context.Background()), strings.ReplaceAll(dir, "/", `\`), &createRequest{
		ImpersonationLevel: impersonation,
		DesiredAccess:      accessAddFile,
		ShareAccess:        shareAll,
		CreateDisposition:  dispositionOpen,
		CreateOptions:      directoryFile,
	}, true)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if err != nil {
		return nil, unsupportedIfRefused(err)
	}
	return directory{f}, nil
}

// directory is an open directory.
type directory struct{ *smb2.File }

// Sync implements [dirsync.Handle].
func (d directory) Sync() error { return unsupportedIfRefused(d.File.Sync()) }

// unsupportedIfRefused treats all refusals alike, because servers differ in how they decline to
// flush a directory.
func unsupportedIfRefused(err error) error {
	switch statusOf(err) {
	case 0:
		if !errors.Is(err, fs.ErrPermission) {
			return classify(err)
		}
	case shareGone, sessionGone, sessionExpired, notCovered:
		return classify(err)
	}
	return fmt.Errorf("%w: %v", errors.ErrUnsupported, err)
}
