package main

import (
	"context"
	"fmt"
	"io"
	"path/filepath"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// A share's client appends by writing at the offset that it last saw. It keeps that write through a
// partition, even if the process is killed, and then overwrites what another node has appended since.

// guardAppends returns the file system of a port. It returns an error if the port cannot append safely.
// That error is permanent, so that it raises an alert before the first message.
func guardAppends(t *target, p sendProperties, env sdk.Env) (files.FileSystem, error) {
	if p.IfExists != files.ExistsAppend || p.Name.Unique() { // a late write to a message's own file changes nothing
		return t, nil
	}
	if env.MultiNode {
		return localAppender{t}, sdk.Permanent(t.mount.checkAppend(t.base))
	}
	if env.Examining { // the cluster is unknown
		if err := t.mount.checkAppend(t.base); err != nil {
			env.Log.Warn("this port stops if more than one node can run it", "reason", err)
		}
	}
	return t, nil
}

// localAppender checks before every append, because a share may be mounted after the port has opened.
type localAppender struct{ *target }

// Append implements [files.Appender].
func (a localAppender) Append(ctx context.Context, path string, size int64) (io.WriteCloser, error) {
	if err := a.mount.checkAppend(filepath.Dir(path)); err != nil {
		return nil, sdk.Disconnected(err)
	}
	return a.target.Append(ctx, path, size)
}

// checkAppend returns an error if dir is on a share.
func (m *mount) checkAppend(dir string) error {
	if !onShare(dir, m.mountinfo) {
		return nil
	}
	return fmt.Errorf("if_exists: append is unsafe on the share %s, because one node's late write can overwrite another node's records; "+
		"collect the records with a batch instead, or put the port on a clustered host with one node in possible_owners", dir)
}
