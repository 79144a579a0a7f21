package files

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// FileSystem accesses the files of a server by some protocol. An adapter implements it, and gets a
// receive location from [NewSource] and a send port from [NewSink].
//
// Paths have slashes. Methods may be called from several goroutines, and end with their
// context: for Open and Create it lasts until the result is closed.
//
// Methods of a connection need not look at their context where it is one of [Connections],
// which closes a connection when the context of a call on it ends.
//
// Errors say whether something has happened. [fs.ErrNotExist], [fs.ErrExist],
// [fs.ErrPermission], [errors.ErrUnsupported] and what [Refused] and [InUse] mark are answers
// of the server: it has done nothing. After any other error nobody knows, and the connection
// is not used again.
type FileSystem interface {
	// List returns all that is in a directory, links and devices too, or an error.
	List(ctx context.Context, dir string) ([]fs.FileInfo, error)
	// Stat says what the server has under a name now. It does not follow links.
	Stat(ctx context.Context, path string) (fs.FileInfo, error)
	// Open reads a file, from so many bytes behind its beginning to its end.
	Open(ctx context.Context, path string, offset int64) (io.ReadCloser, error)
	// Create writes a new file. If there is one of the name, the error is fs.ErrExist. Close
	// returns nil when the server has all that was written: on its disk, if it can be asked
	// for that.
	Create(ctx context.Context, path string) (io.WriteCloser, error)
	// Rename gives a file another name, in one step. If another file has the name, that file
	// is replaced, or without replace the error is fs.ErrExist. A protocol that can do only
	// one of both returns errors.ErrUnsupported for the other.
	Rename(ctx context.Context, from, to string, replace bool) error
	// Remove deletes a file.
	Remove(ctx context.Context, path string) error
	// Mkdir makes one directory.
	Mkdir(ctx context.Context, dir string) error
	// Close ends the connection at once, without waiting for the server.
	Close() error
}

// Appender is a [FileSystem] that can add to a file, for if_exists: append.
type Appender interface {
	// Append writes to the end of a file, which it makes if there is none. size is how long
	// the file was a moment ago, for protocols that want to know where to write. Close is
	// that of Create.
	Append(ctx context.Context, path string, size int64) (io.WriteCloser, error)
}

// Resumer is a [FileSystem] that can go on with a file that broke off, for resume.
type Resumer interface {
	// Resume writes over what a file has behind so many bytes, and to its end. Close is that
	// of Create.
	Resume(ctx context.Context, path string, offset int64) (io.WriteCloser, error)
}

// SizedOpener is a [FileSystem] that reads a file faster if the size is known.
type SizedOpener interface {
	// OpenSized is Open. The listing had so many bytes for the whole file, which may be wrong.
	OpenSized(ctx context.Context, path string, offset, size int64) (io.ReadCloser, error)
}

// Looker is a [FileSystem] whose listings have only names and types. Size and time are requested
// only for files that a location may take.
type Looker interface {
	// Look returns the facts of files from a listing, in their order; nil for a file that is gone.
	Look(ctx context.Context, dir string, listed []fs.FileInfo) ([]fs.FileInfo, error)
}

// DirectoryComparer is a [FileSystem] in which one directory may have several paths.
type DirectoryComparer interface {
	// SameDirectory reports whether both paths lead to the same existing directory.
	SameDirectory(ctx context.Context, a, b string) (bool, error)
}

// RightsTeller is a [FileSystem] that can look up its user's rights without a trial.
type RightsTeller interface {
	MayRead(path string) error
	MayWrite(dir string) error
}

// Describer is a [FileSystem] that can describe its server to people who examine an endpoint.
type Describer interface {
	Describe(ctx context.Context) (string, error)
}

// Owned is an [fs.FileInfo] of a server whose files have owners and permissions.
type Owned interface {
	fs.FileInfo
	// Owner is a text such as "user 1000 and group 100".
	Owner() string
}

// TimeSetter is a [FileSystem] that can set the time of a file, for keep_time.
type TimeSetter interface {
	SetTime(ctx context.Context, path string, modified time.Time) error
}

// ModeSetter is a [FileSystem] that can set the permissions of a file, for mode.
type ModeSetter interface {
	SetMode(ctx context.Context, path string, mode fs.FileMode) error
}

// FileModeSetter is what Create of a [FileSystem] may return, in place of being a [ModeSetter].
type FileModeSetter interface {
	SetFileMode(mode fs.FileMode) error
}

// FileTimeSetter is what Create of a [FileSystem] may return, in place of being a [TimeSetter].
type FileTimeSetter interface {
	SetFileTime(modified time.Time) error
}

// UnsyncedCloser is what Create of a [FileSystem] may return if Close waits for the disk.
type UnsyncedCloser interface {
	// CloseUnsynced closes a file that need not survive a failure of the server.
	CloseUnsynced() error
}

// DirectorySyncer is a [FileSystem] whose Rename makes the new name durable in a separate step, which
// a crash of the process may skip.
type DirectorySyncer interface {
	// SyncDirectory makes earlier renames in the directory durable, whichever process made them.
	SyncDirectory(ctx context.Context, dir string) error
}

// Refused marks an error as the server's answer: it has done nothing.
func Refused(err error) error {
	if err == nil {
		return nil
	}
	return &refusal{err}
}

// InUse marks the server's answer that another program has the file open. The file is tried again
// later, without counting attempts, and other files continue.
func InUse(err error) error { return Refused(sdk.Busy(err)) }

type refusal struct{ err error }

func (r *refusal) Error() string { return r.err.Error() }
func (r *refusal) Unwrap() error { return r.err }

// isAnswer reports whether the server has said that it has done nothing.
func isAnswer(err error) bool {
	var r *refusal
	return errors.As(err, &r) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrExist) ||
		errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported)
}

// Info is an [fs.FileInfo] for protocols whose library has none.
type Info struct {
	Base     string    // the last element of the path
	Bytes    int64     // -1: not known
	Modified time.Time // zero: not known
	// Minutes means that Modified is precise only to the minute, and for an old file to the day, as
	// in listings for people.
	Minutes bool
	// Type is 0 for a regular file, else fs.ModeDir, fs.ModeSymlink or another one.
	Type fs.FileMode
}

var _ fs.FileInfo = Info{}

// Name implements [fs.FileInfo].
func (i Info) Name() string { return i.Base }

// Size implements [fs.FileInfo].
func (i Info) Size() int64 { return i.Bytes }

// Mode implements [fs.FileInfo].
func (i Info) Mode() fs.FileMode { return i.Type }

// ModTime implements [fs.FileInfo].
func (i Info) ModTime() time.Time { return i.Modified }

// IsDir implements [fs.FileInfo].
func (i Info) IsDir() bool { return i.Type.IsDir() }

// Sys implements [fs.FileInfo].
func (i Info) Sys() any { return nil }

func isCoarse(info fs.FileInfo) bool {
	i, ok := info.(Info)
	return ok && i.Minutes
}
