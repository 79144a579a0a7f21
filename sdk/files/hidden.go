package files

import (
	"io/fs"
	"path"
	"strings"
)

// Hideable is an [fs.FileInfo] of a server whose files have Windows attributes.
type Hideable interface {
	fs.FileInfo
	// Hidden reports whether the file has the hidden or the system attribute.
	Hidden() bool
}

// reasonHidden is the reason for skipping a file that the selection would otherwise accept.
const reasonHidden = "has the hidden or system attribute; set include_hidden to pick it up, or add it to exclude"

// lockPrefix starts the name of the file that Microsoft Office keeps next to an open document.
const lockPrefix = "~$"

// rejectsHiddenName returns the reason why a name counts as hidden, or "". Windows' own files are
// recognized by name, because most protocols do not report attributes.
func (f *Filter) rejectsHiddenName(base string) string {
	switch {
	case f.selection.IncludeHidden:
		return ""
	case strings.HasPrefix(base, ".") && !strings.HasPrefix(f.pattern, "."):
		return "name starts with a dot, but pattern does not"
	case strings.HasPrefix(base, lockPrefix) && !strings.HasPrefix(f.pattern, lockPrefix):
		return "Microsoft Office lock file: name starts with " + lockPrefix + ", but pattern does not"
	case (strings.EqualFold(base, "Thumbs.db") || strings.EqualFold(base, "desktop.ini")) && !strings.EqualFold(base, f.pattern):
		return "Windows Explorer file (Thumbs.db or desktop.ini)"
	}
	return ""
}

// hides reports whether an entry is skipped because of its attributes.
func (f *Filter) hides(info fs.FileInfo) bool {
	if f.selection.IncludeHidden {
		return false
	}
	if h, ok := info.(Hideable); ok {
		return h.Hidden()
	}
	return isLocalHidden(info)
}

// hidesFile is hides for a file whose name was accepted. A claimed file was selected earlier, and
// a pattern that asks for hidden names also overrides the attribute.
func (f *Filter) hidesFile(n Name, info fs.FileInfo) bool {
	base := path.Base(n.Path)
	return f.hides(info) && n.At == n.Path &&
		!strings.HasPrefix(base, ".") && !strings.HasPrefix(base, lockPrefix) && !strings.EqualFold(f.folded(base), f.pattern)
}
