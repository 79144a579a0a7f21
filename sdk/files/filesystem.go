package files

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// FileSystem provides access to the files on a server. An adapter implements it for its
// protocol, then gets a receive location from [NewSource] and a send port from [NewSink].
//
// Paths use forward slashes. Methods must be safe for concurrent use and must return when their
// context is canceled. For Open and Create, the context applies until the result is closed. A
// connection managed by [Connections] may ignore the context, because the pool closes the
// connection on cancellation.
//
// An error must show whether the request had an effect. [fs.ErrNotExist], [fs.ErrExist],
// [fs.ErrPermission], [errors.ErrUnsupported] and errors marked by [Refused] or [InUse] are
// refusals: the server replied and did nothing. After any other error the outcome is unknown,
// and the connection is not reused.
type FileSystem interface {
	// List returns every entry of a directory, including links and devices, or an error. If
	// the server truncates the listing, List returns the entries that it got, and a refusal that
	// wraps [sdk.ErrTruncated].
	List(ctx context.Context, dir string) ([]fs.FileInfo, error)
	// Stat returns the current attributes of path, bypassing any cache. It does not follow links.
	Stat(ctx context.Context, path string) (fs.FileInfo, error)
	// Open reads a file from offset to its end.
	Open(ctx context.Context, path string, offset int64) (io.ReadCloser, error)
	// Create writes a new file, or returns fs.ErrExist if the name exists. Close returns nil
	// only after the server has all the data, and has synced it to disk if the protocol allows.
	Create(ctx context.Context, path string) (io.WriteCloser, error)
	// Rename renames a file atomically. If the target exists, Rename overwrites it when replace
	// is set and returns fs.ErrExist otherwise. A protocol that supports only one of the two
	// returns errors.ErrUnsupported for the other.
	Rename(ctx context.Context, from, to string, replace bool) error
	// Remove deletes a file.
	Remove(ctx context.Context, path string) error
	// Mkdir creates a single directory.
	Mkdir(ctx context.Context, dir string) error
	// Close closes the connection immediately, without waiting for the server.
	Close() error
}

// Appender is a [FileSystem] that supports if_exists: append.
type Appender interface {
	// Append writes to the end of a file, creating it if necessary. size is the file's last
	// known size, for protocols that need a write offset. Close behaves as for Create.
	Append(ctx context.Context, path string, size int64) (io.WriteCloser, error)
}

// Overwriter is a [FileSystem] that supports direct_upload.
type Overwriter interface {
	// Overwrite is like Create, but truncates an existing file.
	Overwrite(ctx context.Context, path string) (io.WriteCloser, error)
}

// Resumer is a [FileSystem] that can resume an interrupted upload, for the resume property.
type Resumer interface {
	// Resume writes to an existing file starting at offset. Close behaves as for Create.
	Resume(ctx context.Context, path string, offset int64) (io.WriteCloser, error)
}

// SizedOpener is a [FileSystem] that reads a file faster if the size is known.
type SizedOpener interface {
	// OpenSized is like Open. size is the listed size of the whole file, which may be wrong.
	OpenSized(ctx context.Context, path string, offset, size int64) (io.ReadCloser, error)
}

// LazyStater is a [FileSystem] whose listings contain only names and types. Size and
// modification time are requested only for files that a location might pick up.
type LazyStater interface {
	// Look returns the attributes of listed files, in order. The entry for a file that no longer
	// exists is nil. If the server refuses to describe some files, their entries are nil too, and the
	// error wraps [sdk.ErrTruncated].
	Look(ctx context.Context, dir string, listed []fs.FileInfo) ([]fs.FileInfo, error)
}

// DirectoryComparer is a [FileSystem] in which one directory may have several paths.
type DirectoryComparer interface {
	// SameDirectory reports whether both paths lead to the same existing directory.
	SameDirectory(ctx context.Context, a, b string) (bool, error)
}

// PermissionChecker is a [FileSystem] that can check the user's permissions without attempting
// the operation.
type PermissionChecker interface {
	MayRead(path string) error
	MayWrite(dir string) error
}

// Describer is a [FileSystem] that can describe its server when an operator examines an endpoint.
type Describer interface {
	Describe(ctx context.Context) (string, error)
}

// Owned is an [fs.FileInfo] of a server whose files have owners and permissions.
type Owned interface {
	fs.FileInfo
	// Owner returns a description such as "user 1000 and group 100".
	Owner() string
}

// TimeSetter is a [FileSystem] that can set a file's modification time, for keep_time.
type TimeSetter interface {
	SetTime(ctx context.Context, path string, modified time.Time) error
}

// ModeSetter is a [FileSystem] that can set the permissions of a file, for mode.
type ModeSetter interface {
	SetMode(ctx context.Context, path string, mode fs.FileMode) error
}

// FileModeSetter may be implemented by the result of [FileSystem.Create], as an alternative to
// [ModeSetter].
type FileModeSetter interface {
	SetFileMode(mode fs.FileMode) error
}

// FileTimeSetter may be implemented by the result of [FileSystem.Create], as an alternative to
// [TimeSetter].
type FileTimeSetter interface {
	SetFileTime(modified time.Time) error
}

// UnsyncedCloser may be implemented by the result of [FileSystem.Create] if its Close syncs to
// disk.
type UnsyncedCloser interface {
	// CloseUnsynced closes a file that does not need to survive a server crash.
	CloseUnsynced() error
}

// DirectorySyncer is a [FileSystem] whose Rename makes the new name durable in a separate step, which
// a crash of the process may skip.
type DirectorySyncer interface {
	// SyncDirectory makes earlier renames in the directory durable, whichever process made them.
	// It returns errors.ErrUnsupported if the server cannot do that, which fails no delivery.
	SyncDirectory(ctx context.Context, dir string) error
}

// Refused marks err as a refusal: the server replied and did nothing.
func Refused(err error) error {
	if err == nil {
		return nil
	}
	return &refusal{err}
}

// InUse marks err as a refusal caused by another program having the file open. The file is
// retried later without using up an attempt, and other files are not delayed.
func InUse(err error) error { return Refused(sdk.Busy(err)) }

type refusal struct{ err error }

func (r *refusal) Error() string { return r.err.Error() }
func (r *refusal) Unwrap() error { return r.err }

// isRefusal reports whether the server replied that it did nothing.
func isRefusal(err error) bool {
	var r *refusal
	return errors.As(err, &r) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrExist) ||
		errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported)
}

// Info is an [fs.FileInfo] for protocols whose library has none.
type Info struct {
	Base     string    // the last element of the path
	Bytes    int64     // -1 if unknown
	Modified time.Time // zero if unknown
	// Minutes means that Modified is accurate only to the minute, or to the day for an old file,
	// as in the output of ls -l.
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
