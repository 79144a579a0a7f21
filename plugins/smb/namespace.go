package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"time"

	"github.com/fairlead-io/fairlead/sdk/files"
)

// namespace is one pooled connection. It passes each operation to the share that holds the path,
// which is the configured one unless DFS refers to another.
type namespace struct {
	*mounts
	// directory is the fixed part of the endpoint's directory.
	directory string
	// view returns the share as the endpoint uses it.
	view func(*share) files.FileSystem
}

var (
	_ files.FileSystem = (*namespace)(nil)
	_ files.Appender   = (*namespace)(nil)
	_ files.TimeSetter = (*namespace)(nil)
	_ files.Describer  = (*namespace)(nil)
)

// connect logs in and opens the share that holds directory, as far as that is known.
func (e *endpoint) connect(ctx context.Context, directory string, view func(*share) files.FileSystem) (*namespace, error) {
	n := &namespace{newMounts(e), directory, view}
	if _, err := n.locate(ctx, directory); err != nil {
		_ = n.Close()
		return nil, err
	}
	return n, nil
}

// route calls do at the place of name, and again after each DFS link that it discovers.
func route[T any](ctx context.Context, n *namespace, name string, do func(s *share, name string) (T, error)) (none T, _ error) {
	for range maxReferrals {
		at, err := n.locate(ctx, name)
		if err != nil {
			return none, err
		}
		result, err := do(at.share, at.path.InShare())
		if !at.mayBeBehindLink(err) {
			return result, err
		}
		if err := n.learnLink(ctx, at, err); err != nil {
			return none, err
		}
	}
	return none, unreachable(errReferralLoop)
}

// run is route for an operation without a result.
func (n *namespace) run(ctx context.Context, name string, do func(s *share, name string) error) error {
	_, err := route(ctx, n, name, func(s *share, name string) (struct{}, error) { return struct{}{}, do(s, name) })
	return err
}

// Describe implements [files.Describer].
func (n *namespace) Describe(ctx context.Context) (string, error) {
	_, _ = n.Stat(ctx, n.directory) // discovers links; a later step reports on the directory
	at, err := n.locate(ctx, n.directory)
	if err != nil {
		return "", err
	}
	if configured := n.pathOf(n.directory); configured.Key() != at.path.Key() {
		return fmt.Sprintf("%s (DFS refers %s to %s)", at.about, configured, at.path), nil
	}
	return at.about, nil
}

// List implements [files.FileSystem].
func (n *namespace) List(ctx context.Context, dir string) ([]fs.FileInfo, error) {
	return route(ctx, n, dir, func(s *share, dir string) ([]fs.FileInfo, error) { return s.List(ctx, dir) })
}

// Stat implements [files.FileSystem].
func (n *namespace) Stat(ctx context.Context, name string) (fs.FileInfo, error) {
	return route(ctx, n, name, func(s *share, name string) (fs.FileInfo, error) { return n.view(s).Stat(ctx, name) })
}

// Open implements [files.FileSystem].
func (n *namespace) Open(ctx context.Context, name string, offset int64) (io.ReadCloser, error) {
	return route(ctx, n, name, func(s *share, name string) (io.ReadCloser, error) { return n.view(s).Open(ctx, name, offset) })
}

// Create implements [files.FileSystem].
func (n *namespace) Create(ctx context.Context, name string) (io.WriteCloser, error) {
	return route(ctx, n, name, func(s *share, name string) (io.WriteCloser, error) { return s.Create(ctx, name) })
}

// Append implements [files.Appender].
func (n *namespace) Append(ctx context.Context, name string, size int64) (io.WriteCloser, error) {
	return route(ctx, n, name, func(s *share, name string) (io.WriteCloser, error) { return s.Append(ctx, name, size) })
}

// Remove implements [files.FileSystem].
func (n *namespace) Remove(ctx context.Context, name string) error {
	return n.run(ctx, name, func(s *share, name string) error { return s.Remove(ctx, name) })
}

// Mkdir implements [files.FileSystem].
func (n *namespace) Mkdir(ctx context.Context, dir string) error {
	return n.run(ctx, dir, func(s *share, dir string) error { return s.Mkdir(ctx, dir) })
}

// SetTime implements [files.TimeSetter].
func (n *namespace) SetTime(ctx context.Context, name string, modified time.Time) error {
	return n.run(ctx, name, func(s *share, name string) error { return s.SetTime(ctx, name, modified) })
}

// Rename implements [files.FileSystem].
func (n *namespace) Rename(ctx context.Context, from, to string, replace bool) error {
	again, err := n.rename(ctx, from, to, replace)
	if !again {
		return err
	}
	for _, name := range []string{from, to} { // discover the links on both paths
		if _, err := n.Stat(ctx, path.Dir(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return unreachable(err)
		}
	}
	_, err = n.rename(ctx, from, to, replace)
	return err
}

// rename sets again if it did nothing, and an undiscovered link may be the reason.
func (n *namespace) rename(ctx context.Context, from, to string, replace bool) (again bool, err error) {
	source, err := n.locate(ctx, from)
	if err != nil {
		return false, err
	}
	target, err := n.locate(ctx, to)
	if err != nil {
		return false, err
	}
	if source.share != target.share {
		return true, files.Refused(unreachable(fmt.Errorf("DFS puts the file on %s and its new name on %s; choose a move_to or temporary_directory in the same DFS folder as directory",
			source.path.Root(), target.path.Root())))
	}
	err = source.Rename(ctx, source.path.InShare(), target.path.InShare(), replace)
	return source.mayBeBehindLink(err), err
}
