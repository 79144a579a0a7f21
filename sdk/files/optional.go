package files

import (
	"context"
	"errors"
	"io"
	"io/fs"

	"github.com/fairlead-io/fairlead/sdk"
)

// In protocols such as FTP, each call is a command and a reply, and a connection handles one
// call at a time. The optional interfaces in this file let such a [FileSystem] save round trips.
// Without them, files are transferred one at a time.

// Sessions is a [FileSystem] that can run a sequence of calls on one connection.
//
// Deprecated: For Fairlead's own use.
type Sessions interface {
	// Session calls do with exclusive use of a connection. If the connection breaks and do
	// returned again as true, Session retries do on another connection. If listing is set and no
	// connection becomes free quickly, Session returns an [sdk.Busy] error, and the listing is
	// retried soon.
	Session(ctx context.Context, listing bool, do func(on FileSystem) (again bool, err error)) error
}

// session calls do with a single connection, if the server has Sessions.
func session(ctx context.Context, server FileSystem, listing bool, do func(on FileSystem) (again bool, err error)) error {
	if s, ok := server.(Sessions); ok {
		return s.Session(ctx, listing, do)
	}
	_, err := do(server)
	return err
}

// Batcher is a [FileSystem] that can operate on many files in one call. Both methods return one
// error per path, in order. If any error is not a refusal, the outcome is unknown for all files.
//
// Deprecated: For Fairlead's own use.
type Batcher interface {
	// StatAll is Stat for several files.
	StatAll(ctx context.Context, paths []string) ([]fs.FileInfo, []error)
	// RemoveAll is Remove for several files.
	RemoveAll(ctx context.Context, paths []string) []error
}

// statAll stats several files, one at a time unless the server is a Batcher.
func statAll(ctx context.Context, on FileSystem, paths []string) ([]fs.FileInfo, []error) {
	if b, ok := on.(Batcher); ok {
		return b.StatAll(ctx, paths)
	}
	infos, errs := make([]fs.FileInfo, len(paths)), make([]error, len(paths))
	for i, path := range paths {
		infos[i], errs[i] = on.Stat(ctx, path)
	}
	return infos, errs
}

// removeAll removes several files, one at a time unless the server is a Batcher.
func removeAll(ctx context.Context, on FileSystem, paths []string) []error {
	if b, ok := on.(Batcher); ok {
		return b.RemoveAll(ctx, paths)
	}
	errs := make([]error, len(paths))
	for i, path := range paths {
		errs[i] = on.Remove(ctx, path)
	}
	return errs
}

// SizedRenamer is a [FileSystem] that can combine a size check with a rename.
//
// Deprecated: For Fairlead's own use.
type SizedRenamer interface {
	// RenameSized is Rename with replace, provided that the file has the given size. Otherwise
	// it does nothing and returns [ErrOtherSize].
	RenameSized(ctx context.Context, from, to string, size int64) error
}

// ErrOtherSize reports that a file was not renamed because its size is wrong or unknown.
//
// Deprecated: For Fairlead's own use.
var ErrOtherSize = errors.New("the file does not have the expected size")

func renameSized(ctx context.Context, on FileSystem, from, to string, size int64) error {
	if r, ok := on.(SizedRenamer); ok {
		return r.RenameSized(ctx, from, to, size)
	}
	return ErrOtherSize
}

// Putter is a [FileSystem] whose client uploads from an io.Reader.
//
// Deprecated: For Fairlead's own use.
type Putter interface {
	// Put writes all of content to a file starting at offset, and replaces the file if offset is
	// 0. Like Close on the result of Create, it returns nil only after the server has all the
	// data.
	Put(ctx context.Context, path string, content io.Reader, offset int64) error
}

func put(ctx context.Context, on FileSystem, path string, content io.Reader, offset int64) error {
	if p, ok := on.(Putter); ok {
		return p.Put(ctx, path, content, offset)
	}
	return errors.ErrUnsupported
}

// Hasher is a [FileSystem] whose server can compute checksums of its files.
type Hasher interface {
	// Hashes returns the algorithms that the server supports, such as SumSHA256, strongest first.
	Hashes(ctx context.Context) ([]string, error)
	// Hash asks the server for the checksum of a file.
	Hash(ctx context.Context, path, algorithm string) ([]byte, error)
}

// DirectoryChecker is a [FileSystem] whose Stat works only for files.
type DirectoryChecker interface {
	// Directory returns nil for a directory, or for a link to one.
	Directory(ctx context.Context, path string) error
}

// NameChecker is a [FileSystem] whose protocol cannot express some names.
type NameChecker interface {
	// CheckName returns an [sdk.Permanent] error if the protocol cannot express path.
	CheckName(path string) error
}

func checkName(on FileSystem, path string) error {
	if c, ok := on.(NameChecker); ok {
		return c.CheckName(path)
	}
	return nil
}

// Measurer is a [FileSystem] that can determine sizes more accurately than its listings do.
//
// Deprecated: For Fairlead's own use.
type Measurer interface {
	// Measure is called when the number of bytes read from a file differs from its listed size.
	// It returns nil only if the file was read completely.
	Measure(ctx context.Context, path string, listed, read int64) error
}

// Finisher is a [FileSystem] that needs to know when a message's file has its final name.
//
// Deprecated: For Fairlead's own use.
type Finisher interface {
	// Finish cannot fail, because the message has already arrived.
	Finish(ctx context.Context)
}

func finish(ctx context.Context, on FileSystem) {
	if f, ok := on.(Finisher); ok {
		f.Finish(ctx)
	}
}

// SelfExaminer is a [FileSystem] that reports more detail than a [Describer] when an operator
// examines an endpoint.
//
// Deprecated: For Fairlead's own use.
type SelfExaminer interface {
	// ExamineServer records which server the endpoint is connected to.
	ExamineServer(ctx context.Context, x *sdk.Examination) error
	// ExamineRights records whether the user has the given permissions on path.
	ExamineRights(ctx context.Context, x *sdk.Examination, path string, rights []Right) error
}

// Right is a permission that a user may have.
type Right string

// The permissions that endpoints need.
const (
	MayDelete Right = "delete"
	MayRename Right = "rename"
	MayCreate Right = "create files in"
)

// Counted marks an error that uses up a delivery attempt even though the message did not arrive,
// because the file itself may be the cause. For unmarked errors, the port waits for its server
// without using up attempts.
func Counted(err error) error {
	if err == nil {
		return nil
	}
	return &counted{err}
}

type counted struct{ err error }

func (c *counted) Error() string { return c.err.Error() }
func (c *counted) Unwrap() error { return c.err }

func isCounted(err error) bool {
	var c *counted
	return errors.As(err, &c) && !sdk.IsDisconnected(c.err)
}
