package files

import (
	"cmp"
	"io/fs"
	"path"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
)

// Tagged is an [fs.FileInfo] of a [Conditional] file system.
type Tagged interface {
	fs.FileInfo
	// Tag returns a value that changes with the file's content, such as an ETag. It becomes part
	// of the item's key.
	Tag() string
}

// Conditional is a [FileSystem] that can check a file's version and act on it in one atomic step,
// as object stores do. Its files must be [Tagged], and it must not have [Sessions].
type Conditional interface {
	// IfMatch returns a view whose Open, Rename and Remove fail with an sdk.Gone error if the file
	// has another tag.
	IfMatch(tag string) FileSystem
}

// Unreadable is a listed entry that a location reports and skips, such as an archived object. Its
// mode must be [fs.ModeIrregular] or [fs.ModeDir].
//
// Deprecated: For Fairlead's own use.
type Unreadable struct {
	fs.FileInfo
	// Reason has the cause and the remedy. Entries are grouped by it.
	Reason string
}

func tagOf(info fs.FileInfo) string {
	if t, ok := info.(Tagged); ok {
		return t.Tag()
	}
	return ""
}

// ifMatch returns the server, restricted to the version with this tag if it supports that.
func (s *source) ifMatch(tag string) FileSystem {
	if c, ok := s.server.(Conditional); ok && tag != "" {
		return c.IfMatch(tag)
	}
	return s.server
}

// skipUnreadable reports an entry of dir. It raises an alert only if the location would read it.
func (s *source) skipUnreadable(dir string, entry Unreadable) {
	reason := rejection{reasons.Unreadable, "cannot be read: " + entry.Reason}
	name := strings.TrimPrefix(dir+"/", "/") + entry.Name() // path.Join would resolve ".."
	switch {
	case entry.IsDir() && !s.filter.Recursive():
	case entry.IsDir() || path.Join(dir, entry.Name()) != name:
		s.filter.reject(name, reason)
	default:
		s.filter.reject(name, cmp.Or(s.filter.rejectsName(name), reason))
	}
}
