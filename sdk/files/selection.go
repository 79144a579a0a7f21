// Package files implements the behavior shared by file-based adapters. An adapter implements
// [FileSystem] for its protocol. This package selects, claims, reads and settles files for
// receive locations, and writes files atomically for send ports. The file, ftp, sftp and smb
// adapters are built on it. See the example for a complete adapter.
//
//   - To receive, embed [Selection] and [PickupOptions] in the properties, return [Reads] from
//     their Reads method, and call [NewSource] with a [Location].
//   - To send, embed [Placement], return [Writes], and call [NewSink] with a [Port].
//   - [NewConnections] pools connections. [Info] and [Piped] adapt a client library.
//   - [Refused], [InUse] and [NoSpace] mark errors after which the server has done nothing.
//   - Optional features are separate interfaces, such as [Appender], [Resumer], [TimeSetter],
//     [DirectorySyncer] and [Conditional].
//
// Names marked "For Fairlead's own use" serve the bundled adapters. They keep working, and are
// deprecated only so that documentation folds them away.
package files

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/lib/filename"
	"github.com/fairlead-io/fairlead/sdk"
)

// Values of the sort property.
const (
	SortModified = "modified"
	SortName     = "name"
	SortSize     = "size"
)

// Selection holds the endpoint properties that select which files a receive location picks up.
// Embed it in the properties struct and call Problems from Validate.
type Selection struct {
	Pattern       string       `json:"pattern" jsonschema:"default=*" jsonschema_description:"Glob for the file names to pick up: * matches any characters, ? one character, and [a-z] a range. Names that start with a dot or ~$, or end in .part, .tmp or .filepart, are skipped unless the pattern starts or ends the same way."`
	Regexp        string       `json:"regexp,omitempty" jsonschema_description:"Regular expression (RE2) that the whole file name must match, in addition to pattern."`
	Exclude       []string     `json:"exclude,omitempty" jsonschema_description:"Globs for file names to skip, even if they match pattern and regexp."`
	IgnoreCase    bool         `json:"ignore_case" jsonschema:"default=true" jsonschema_description:"Match pattern, regexp, exclude, exclude_directories and done_file case-insensitively."`
	IncludeHidden bool         `json:"include_hidden" jsonschema:"default=false" jsonschema_description:"Also pick up hidden files and read hidden subdirectories: names that start with a dot or ~$, Thumbs.db, desktop.ini, and anything with the Windows hidden or system attribute."`
	MinAge        sdk.Duration `json:"min_age" jsonschema:"default=0s" jsonschema_description:"Minimum age of a file before it is picked up, comparing its modification time with this node's clock. If set, files with an unknown modification time are skipped."`
	MaxSize       int64        `json:"max_size" jsonschema:"minimum=0,default=0" jsonschema_description:"Maximum file size in bytes. Larger files are left in place. 0 means no limit."`
	Sort          string       `json:"sort" jsonschema:"enum=modified,enum=name,enum=size,default=modified" jsonschema_description:"Order in which files are picked up: modified (oldest first), name, or size (smallest first). Ties are broken by name."`
	Descending    bool         `json:"descending" jsonschema:"default=false" jsonschema_description:"Reverse the order set by sort."`

	MaxDepth           int      `json:"max_depth" jsonschema:"minimum=0,maximum=32,default=0" jsonschema_description:"Number of subdirectory levels to read. 0 reads only the directory itself. Symbolic links and hidden directories are skipped."`
	ExcludeDirectories []string `json:"exclude_directories,omitempty" jsonschema_description:"Globs for the names of subdirectories to skip. Requires max_depth."`
	DoneFile           string   `json:"done_file,omitempty" jsonschema:"example={{name}}.done" jsonschema_description:"Name of a file that must exist before a data file is picked up. With {{name}}.done, a.edi waits for a.edi.done; with {{stem}}.ok, it waits for a.ok. Such a done file is deleted after its data file, or with claim, when that file is claimed. A fixed name such as READY releases the whole directory and is left in place. Done files are never delivered."`
	DoneFileTime       string   `json:"done_file_time,omitempty" jsonschema:"enum=compare,enum=ignore" jsonschema_description:"What to do with a file that is newer than its done file. If unset, it is picked up after the same wait as a file without a done file. compare holds it until the done file is written again. ignore picks it up without that wait, for a sender that preserves modification times and never overwrites a file."`
	ReadDoneFile       bool     `json:"read_done_file,omitempty" jsonschema_description:"Put the done file's content, such as a detached signature, in the property ADAPTER.done_file as base64. The done file must have 1 to 4,096 bytes. Requires {{name}} in done_file; not allowed with claim."`
}

// File describes a file in a listing.
//
// Deprecated: For Fairlead's own use.
type File struct {
	// Name is the path relative to the location's directory. Patterns match its last element.
	Name string
	// Size is the size in bytes, or -1 if unknown.
	Size int64
	// Modified is the modification time, or zero if unknown.
	Modified time.Time
	// Claimed means that the file has been renamed by a claim (see [Claims]).
	Claimed bool
}

// partialSuffixes are the suffixes that programs give to incomplete files.
var partialSuffixes = []string{".part", ".tmp", ".filepart"}

// Filter applies a Selection to files. Create one with [Selection.Filter]. It is safe for
// concurrent use.
//
// Deprecated: For Fairlead's own use.
type Filter struct {
	selection Selection
	pattern   string         // folded
	regexp    *regexp.Regexp // nil matches any name
	done      *doneFiles     // nil if no done file is required

	rejected rejections // for [Filter.Omitted]

	// onReject is set while an operator examines the source.
	onReject func(name, reason string)
}

// Problems returns the validation errors, each an [sdk.PropertyError].
func (s Selection) Problems() []error {
	var errs []error
	problem := func(property, format string, args ...any) {
		errs = append(errs, sdk.PropertyErrorf(property, format, args...))
	}
	check := func(property, pattern string) {
		switch _, err := path.Match(pattern, ""); {
		case pattern == "":
			problem(property, "is empty and matches nothing; use * to match every name")
		case err != nil:
			problem(property, "%q is not a valid pattern: it has an unclosed [ or a trailing backslash", pattern)
		case strings.Contains(pattern, "/"):
			problem(property, "%q contains a slash; put the path in the directory property", pattern)
		}
	}
	check("pattern", s.Pattern)
	for i, pattern := range s.Exclude {
		check(fmt.Sprintf("exclude.%d", i), pattern)
	}
	for i, pattern := range s.ExcludeDirectories {
		check(fmt.Sprintf("exclude_directories.%d", i), pattern)
	}
	if len(s.ExcludeDirectories) > 0 && s.MaxDepth == 0 {
		problem("exclude_directories", "has no effect with max_depth: 0, which skips all subdirectories")
	}
	if s.MaxDepth < 0 {
		problem("max_depth", "is %d; must be 0 (no subdirectories) or greater", s.MaxDepth)
	}
	if why := s.doneProblem(); why != "" {
		problem("done_file", "%s", why)
	}
	if _, err := s.compile(); err != nil {
		problem("regexp", "is not a valid RE2 regular expression: %v", errors.Unwrap(err))
	}
	if s.MinAge.D() < 0 {
		problem("min_age", "is %v; must be 0s or greater", s.MinAge.D())
	}
	if s.MaxSize < 0 {
		problem("max_size", "is %d; must be 0 (no limit) or greater", s.MaxSize)
	}
	return errs
}

func (s Selection) doneProblem() string {
	rest := strings.Replace(strings.Replace(s.DoneFile, doneName, "", 1), doneStem, "", 1)
	switch {
	case s.DoneFile == "":
		return ""
	case rest == "":
		return "is the same as the file's own name; add a suffix, such as {{name}}.done"
	case strings.ContainsAny(rest, "/{}"):
		return fmt.Sprintf("%q contains a slash, or braces other than a single {{name}} or {{stem}}; use a name in the same directory, such as {{name}}.done", s.DoneFile)
	case strings.Contains(s.DoneFile, doneName) && strings.Contains(s.DoneFile, doneStem):
		return fmt.Sprintf("%q contains both {{name}} and {{stem}}; use only one", s.DoneFile)
	}
	return ""
}

// compile returns nil if there is no expression.
func (s Selection) compile() (*regexp.Regexp, error) {
	if s.Regexp == "" {
		return nil, nil
	}
	// Compile it alone first: an unbalanced parenthesis could pair with one in the wrapper.
	if _, err := regexp.Compile(s.Regexp); err != nil {
		return nil, fmt.Errorf("regexp: %w", err)
	}
	flags := "s"
	if s.IgnoreCase {
		flags += "i"
	}
	re, err := regexp.Compile("(?" + flags + `)\A(?:` + filename.Fold(s.Regexp, false) + `)\z`)
	if err != nil {
		return nil, fmt.Errorf("regexp: %w", err)
	}
	return re, nil
}

// Filter compiles the selection. It fails if Problems reports any errors.
//
// Deprecated: For Fairlead's own use.
func (s Selection) Filter() (*Filter, error) {
	if err := errors.Join(s.Problems()...); err != nil {
		return nil, err
	}
	f := &Filter{selection: s, pattern: filename.Fold(s.Pattern, s.IgnoreCase), done: parseDone(s.DoneFile, s.IgnoreCase)}
	var err error
	f.regexp, err = s.compile()
	return f, err
}

// RejectsName returns the reason why a file is rejected by name alone, or "" if the name is
// acceptable. Use it to avoid requesting the size and time of files that will be rejected
// anyway.
func (f *Filter) RejectsName(name string) string { return f.rejectsName(name).text }

// Knows reports whether a name is that of a file or done file that the filter selects.
func (f *Filter) Knows(name string) bool {
	return f.RejectsName(name) == "" || f.done != nil && f.done.is(path.Base(name))
}

func (f *Filter) rejectsName(name string) rejection {
	given := path.Base(name)
	folded := f.folded(name)
	if strings.HasPrefix(given, TemporaryPrefix) {
		return ignored("temporary file that Fairlead is writing (name starts with " + TemporaryPrefix + ")")
	}
	if short.MatchString(given) {
		return ignored("temporary file that Fairlead is writing (temporary_names: short)")
	}
	if isWritten(given) {
		return ignored("temporary file that Fairlead is writing (name starts with " + visiblePrefix + " and ends in " + temporarySuffix + ")")
	}
	if why := f.rejectsHiddenName(given); why != "" {
		return ignored(why)
	}
	for _, suffix := range partialSuffixes {
		if strings.HasSuffix(folded, suffix) && !strings.HasSuffix(f.pattern, suffix) {
			return rejection{reasons.Incomplete, "still being written: name ends in " + suffix + ", but pattern does not"}
		}
	}
	if !f.matches(f.pattern, folded) {
		return rejection{reasons.Unmatched, fmt.Sprintf("pattern %q", f.selection.Pattern)}
	}
	if f.regexp != nil && !f.regexp.MatchString(filename.Fold(given, false)) {
		return rejection{reasons.Unmatched, fmt.Sprintf("regexp %q", f.selection.Regexp)}
	}
	if f.done != nil && f.done.is(given) {
		return ignored(fmt.Sprintf("done_file %q: this is a done file, not a message", f.selection.DoneFile))
	}
	for _, pattern := range f.selection.Exclude {
		if f.matches(pattern, folded) {
			return ignored(fmt.Sprintf("exclude %q", pattern))
		}
	}
	return rejection{}
}

func (f *Filter) matches(pattern, base string) bool {
	return filename.Match(pattern, base, f.selection.IgnoreCase)
}

func (f *Filter) folded(name string) string {
	return filename.Fold(path.Base(name), f.selection.IgnoreCase)
}

// Rejects returns the reason why a file is not picked up now, or "" if it is accepted.
func (f *Filter) Rejects(file File, now time.Time) string {
	return f.reject(file.Name, f.rejects(file, now))
}

func (f *Filter) rejects(file File, now time.Time) rejection {
	if why := f.rejectsName(file.Name); why.code != "" {
		return why
	}
	if f.tooLarge(file.Size) {
		return rejection{reasons.TooLarge, fmt.Sprintf("size is %d bytes, and max_size is %d", file.Size, f.Limit())}
	}
	least := f.selection.MinAge.D()
	if least == 0 {
		return rejection{}
	}
	if file.Modified.IsZero() {
		return rejection{reasons.TooNew, fmt.Sprintf("modification time is unknown, and min_age is %v", least)}
	}
	if age := now.Sub(file.Modified); age < least {
		return rejection{reasons.TooNew, fmt.Sprintf("modified %v ago, and min_age is %v", age.Round(time.Second), least)}
	}
	return rejection{}
}

func (f *Filter) tooLarge(size int64) bool { return f.Limit() > 0 && size > f.Limit() }

// Limit returns the maximum number of bytes to read from one file, or 0 for no limit.
func (f *Filter) Limit() int64 { return f.selection.MaxSize }

// Sort sorts listed into pickup order; of returns the File for an element. If two files are
// otherwise equal, the claimed one comes first, because it must be removed before the other can
// be claimed.
//
// Deprecated: For Fairlead's own use.
func Sort[T any](f *Filter, listed []T, of func(T) File) {
	slices.SortStableFunc(listed, func(x, y T) int {
		a, b := of(x), of(y)
		order := 0
		switch f.selection.Sort {
		case SortModified:
			order = a.Modified.Compare(b.Modified)
		case SortSize:
			order = cmp.Compare(a.Size, b.Size)
		}
		order = cmp.Or(order, strings.Compare(a.Name, b.Name))
		switch {
		case order == 0 && a.Claimed != b.Claimed:
			if a.Claimed {
				return -1
			}
			return 1
		case f.selection.Descending:
			return -order
		}
		return order
	})
}
