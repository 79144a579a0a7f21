package files

import (
	"context"
	"crypto/sha256"
	"encoding/base32"
	"io"
	"io/fs"
	"path"
	"regexp"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/sdk"
)

// Values of the temporary_names property.
const (
	NamesHidden  = "hidden"
	NamesVisible = "visible"
	NamesShort   = "short"
)

// nameMapper translates Fairlead's temporary names for a server that rejects leading dots or
// long names.
type nameMapper struct {
	FileSystem
	as func(name string) string
}

// withNames wraps server to translate temporary names according to temporary_names.
func withNames(server FileSystem, names string) FileSystem {
	if names != NamesVisible && names != NamesShort {
		return server
	}
	return nameMapper{server, func(name string) string { return serverName(names, name) }}
}

// serverName is the path that a temporary file has on the server.
func serverName(names, name string) string {
	switch names {
	case NamesVisible:
		return Visible(name)
	case NamesShort:
		return Short(name)
	}
	return name
}

// idLength is the length of a message ID.
const idLength = 36

var visiblePrefix = strings.TrimPrefix(TemporaryPrefix, ".")

// isWritten reports whether name is a message's temporary name, with or without the leading dot.
func isWritten(name string) bool {
	rest, ok := strings.CutPrefix(strings.TrimPrefix(name, "."), visiblePrefix)
	if !ok || len(rest) < idLength || !strings.HasSuffix(rest, temporarySuffix) {
		return false
	}
	_, err := uuid.Parse(rest[:idLength])
	return err == nil
}

// short matches the names that [Short] returns.
var short = regexp.MustCompile(`^FL[A-Z2-7]{6}\.TMP$`)

// Short converts a temporary name to an 8.3 name, for servers such as mainframes. The result is
// a hash of the input, so all attempts for a message get the same name.
//
// Deprecated: For Fairlead's own use.
func Short(name string) string {
	dir, base := path.Split(name)
	if !strings.HasPrefix(base, TemporaryPrefix) {
		return name
	}
	sum := sha256.Sum256([]byte(base))
	return dir + "FL" + base32.StdEncoding.EncodeToString(sum[:])[:6] + ".TMP"
}

// Visible removes the leading dot from a temporary name, for servers that reject dotfiles.
//
// Deprecated: For Fairlead's own use.
func Visible(name string) string {
	dir, base := path.Split(name)
	if strings.HasPrefix(base, TemporaryPrefix) {
		return dir + base[1:]
	}
	return name
}

// List implements [FileSystem].
func (v nameMapper) List(ctx context.Context, dir string) ([]fs.FileInfo, error) {
	entries, err := v.FileSystem.List(ctx, dir)
	for i, e := range entries {
		if isWritten(e.Name()) {
			entries[i] = hiddenInfo{e}
		}
	}
	return entries, err
}

// hiddenInfo restores the leading dot of a temporary name.
type hiddenInfo struct{ fs.FileInfo }

// Name implements [fs.FileInfo].
func (h hiddenInfo) Name() string { return "." + strings.TrimPrefix(h.FileInfo.Name(), ".") }

// Stat implements [FileSystem].
func (v nameMapper) Stat(ctx context.Context, name string) (fs.FileInfo, error) {
	return v.FileSystem.Stat(ctx, v.as(name))
}

// Open implements [FileSystem].
func (v nameMapper) Open(ctx context.Context, name string, offset int64) (io.ReadCloser, error) {
	return v.FileSystem.Open(ctx, v.as(name), offset)
}

// OpenSized implements [SizedOpener].
func (v nameMapper) OpenSized(ctx context.Context, name string, offset, size int64) (io.ReadCloser, error) {
	return openSized(ctx, v.FileSystem, v.as(name), offset, size)
}

// Create implements [FileSystem].
func (v nameMapper) Create(ctx context.Context, name string) (io.WriteCloser, error) {
	return v.FileSystem.Create(ctx, v.as(name))
}

// Append implements [Appender].
func (v nameMapper) Append(ctx context.Context, name string, size int64) (io.WriteCloser, error) {
	return openToAppend(ctx, v.FileSystem, v.as(name), size)
}

// Overwrite implements [Overwriter].
func (v nameMapper) Overwrite(ctx context.Context, name string) (io.WriteCloser, error) {
	return openToOverwrite(ctx, v.FileSystem, v.as(name))
}

// Resume implements [Resumer].
func (v nameMapper) Resume(ctx context.Context, name string, offset int64) (io.WriteCloser, error) {
	return openToResume(ctx, v.FileSystem, v.as(name), offset)
}

// Rename implements [FileSystem].
func (v nameMapper) Rename(ctx context.Context, from, to string, replace bool) error {
	return v.FileSystem.Rename(ctx, v.as(from), v.as(to), replace)
}

// Remove implements [FileSystem].
func (v nameMapper) Remove(ctx context.Context, name string) error {
	return v.FileSystem.Remove(ctx, v.as(name))
}

// SetTime implements [TimeSetter].
func (v nameMapper) SetTime(ctx context.Context, name string, modified time.Time) error {
	return setTime(ctx, v.FileSystem, v.as(name), modified)
}

// SetMode implements [ModeSetter].
func (v nameMapper) SetMode(ctx context.Context, name string, mode fs.FileMode) error {
	return setMode(ctx, v.FileSystem, v.as(name), mode)
}

// Describe implements [Describer].
func (v nameMapper) Describe(ctx context.Context) (string, error) { return describe(ctx, v.FileSystem) }

// Session implements [Sessions].
func (v nameMapper) Session(ctx context.Context, listing bool, do func(on FileSystem) (again bool, err error)) error {
	return session(ctx, v.FileSystem, listing, func(on FileSystem) (bool, error) { return do(nameMapper{on, v.as}) })
}

// Put implements [Putter].
func (v nameMapper) Put(ctx context.Context, name string, content io.Reader, offset int64) error {
	return put(ctx, v.FileSystem, v.as(name), content, offset)
}

// RenameSized implements [SizedRenamer].
func (v nameMapper) RenameSized(ctx context.Context, from, to string, size int64) error {
	return renameSized(ctx, v.FileSystem, v.as(from), v.as(to), size)
}

// Look implements [LazyStater].
func (v nameMapper) Look(ctx context.Context, dir string, listed []fs.FileInfo) ([]fs.FileInfo, error) {
	return statListed(ctx, v.FileSystem, dir, listed)
}

// Hashes implements [Hasher].
func (v nameMapper) Hashes(ctx context.Context) ([]string, error) { return hashesOf(ctx, v.FileSystem) }

// Hash implements [Hasher].
func (v nameMapper) Hash(ctx context.Context, name, algorithm string) ([]byte, error) {
	return v.FileSystem.(Hasher).Hash(ctx, v.as(name), algorithm) // Hashes has shown that it is a Hasher
}

// Directory implements [DirectoryChecker].
func (v nameMapper) Directory(ctx context.Context, dir string) error {
	_, err := statDirectory(ctx, v.FileSystem, dir)
	return err
}

// SyncDirectory implements [DirectorySyncer].
func (v nameMapper) SyncDirectory(ctx context.Context, dir string) error {
	return syncDirectory(ctx, v.FileSystem, dir)
}

// CheckName implements [NameChecker].
func (v nameMapper) CheckName(name string) error { return checkName(v.FileSystem, name) }

// Finish implements [Finisher].
func (v nameMapper) Finish(ctx context.Context) { finish(ctx, v.FileSystem) }

// ExamineServer implements [SelfExaminer].
func (v nameMapper) ExamineServer(ctx context.Context, x *sdk.Examination) error {
	return examineServer(ctx, v.FileSystem, x)
}

// ExamineRights implements [SelfExaminer].
func (v nameMapper) ExamineRights(ctx context.Context, x *sdk.Examination, path string, rights []Right) error {
	return examineRights(ctx, v.FileSystem, x, path, rights)
}
