package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/pkg/sftp"

	"github.com/fairlead-io/fairlead/plugins/internal/dirsync"
	"github.com/fairlead-io/fairlead/sdk/files"
)

var _ files.DirectorySyncer = (*link)(nil)

// SyncDirectory implements [files.DirectorySyncer].
func (l *link) SyncDirectory(_ context.Context, dir string) error {
	if l.end.props.noSync {
		return nil
	}
	return l.dirs.Sync(dir)
}

// openDirectory opens a directory as a file, because OpenSSH does not sync the handle of a listing.
func (l *link) openDirectory(dir string) (dirsync.Handle, error) {
	c := l.enter(context.Background())
	defer l.leave(c)
	if _, ok := c.HasExtension(extSync); !ok {
		return nil, fmt.Errorf("%w: the server lacks %s", errors.ErrUnsupported, extSync)
	}
	f, err := c.Open(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if err != nil {
		return nil, unsupportedIfRefused(err)
	}
	return directory{f}, nil
}

// directory is an open directory.
type directory struct{ *sftp.File }

// Sync implements [dirsync.Handle].
func (d directory) Sync() error { return unsupportedIfRefused(d.File.Sync()) }

// unsupportedIfRefused treats all refusals alike. Servers that cannot sync a directory report
// only a general failure, and an account may lack the permission to read it.
func unsupportedIfRefused(err error) error {
	if isRefusal(err) {
		return fmt.Errorf("%w: %v", errors.ErrUnsupported, err)
	}
	return err
}
