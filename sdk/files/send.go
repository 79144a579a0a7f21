package files

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/lib/filename"
	"github.com/fairlead-io/fairlead/sdk"
)

// Values of the if_exists property.
const (
	ExistsReplace = "replace"
	ExistsFail    = "fail"
	ExistsRename  = "rename"
	ExistsAppend  = "append"
)

// Placement holds the endpoint properties that control how a send port writes files. Embed it in
// the properties struct and call Problems from Validate.
type Placement struct {
	IfExists          string `json:"if_exists" jsonschema:"enum=replace,enum=fail,enum=rename,enum=append,default=replace" jsonschema_extras:"x-fairlead-in-flight-unless=append,x-fairlead-replaces=replace" jsonschema_description:"What to do if the file already exists. replace overwrites it. fail retries the message later. rename keeps it and adds a suffix derived from the delivery ID before the new file's extension. append adds to it; appending is not atomic, so after a failure the port's in_doubt setting decides."`
	LatestOnly        bool   `json:"latest_only" jsonschema:"default=false" jsonschema_extras:"x-fairlead-latest-only=name if_exists=replace" jsonschema_description:"Confirm that only the latest message is wanted, so each message may overwrite the previous one. Required with if_exists: replace if name is the same for all messages."`
	TemporaryNames    string `json:"temporary_names" jsonschema:"enum=hidden,enum=visible,enum=short,default=hidden" jsonschema_description:"Naming of files while they are being written: hidden (.fairlead-ID.part), visible (fairlead-ID.part) for servers that reject a leading dot, or short (FLXXXXXX.TMP) for servers limited to 8.3 names. With visible or short, consumers must ignore *.part or *.TMP."`
	WriteOnly         bool   `json:"write_only" jsonschema:"default=false" jsonschema_extras:"x-fairlead-in-flight-unless=true" jsonschema_description:"Set if the user can write files but cannot see them. Sizes are then not verified and arrival cannot be checked after a failure, so the port's in_doubt setting decides. Requires if_exists: replace."`
	CreateDirectories bool   `json:"create_directories" jsonschema:"default=false" jsonschema_description:"Create missing directories, including their parents."`
	Mode              string `json:"mode,omitempty" jsonschema_description:"File permissions in octal, such as \"0640\", set before the file gets its final name. By default, the destination decides. Not supported by smb."`
	KeepTime          bool   `json:"keep_time" jsonschema:"default=false" jsonschema_description:"Give the file the modification time of the source file, from a context property such as ftp.modified. Has no effect on messages that did not come from a file."`
	Checksum          string `json:"checksum" jsonschema:"enum=none,enum=sha256,enum=sha512,enum=md5,default=none" jsonschema_description:"Write a checksum file in sha256sum format before the file gets its final name. It is named NAME.sha256, NAME.sha512 or NAME.md5, according to the algorithm."`
	AttachmentNaming
}

// Problems returns the validation errors, each an [sdk.PropertyError].
func (p Placement) Problems() []error {
	var errs []error
	if _, err := ParseMode(p.Mode); p.Mode != "" && err != nil {
		errs = append(errs, sdk.PropertyErrorf("mode", "%v", err))
	}
	if p.WriteOnly && p.IfExists != ExistsReplace {
		errs = append(errs, sdk.PropertyErrorf("write_only", "conflicts with if_exists: %s, which needs to see existing files; remove one of them", p.IfExists))
	}
	for property, set := range map[string]bool{"mode": p.Mode != "", "keep_time": p.KeepTime, "checksum": p.SidecarName("") != ""} {
		if set {
			errs = append(errs, p.WithAppend(property))
		}
	}
	return errs
}

// WithAppend returns the validation error for a property that cannot be combined with if_exists:
// append, or nil if the port does not append.
func (p Placement) WithAppend(property string) error {
	if p.IfExists != ExistsAppend {
		return nil
	}
	return sdk.PropertyErrorf(property, "conflicts with if_exists: append, which writes directly to the final file; remove one of them")
}

// FileMode returns the value of the mode property. set is false if it is not configured.
//
// Deprecated: For Fairlead's own use.
func (p Placement) FileMode() (mode fs.FileMode, set bool) {
	mode, err := ParseMode(p.Mode)
	return mode, p.Mode != "" && err == nil
}

// TimeFor returns the modification time for the message's file. set is false if the file should
// keep the time at which it is written.
//
// Deprecated: For Fairlead's own use.
func (p Placement) TimeFor(m *sdk.Message) (t time.Time, set bool) {
	if !p.KeepTime {
		return time.Time{}, false
	}
	text, _ := itemcontext.Find(m.Context, "modified")
	// A value that is not a timestamp was not set by a file adapter, so ignore it.
	t, err := time.Parse(time.RFC3339, text)
	return t, err == nil
}

// DirectoryProblem validates a directory property that may contain placeholders.
func DirectoryProblem(property string, t sdk.Template) error {
	text := t.String()
	switch {
	case strings.ContainsAny(text, "\r\n\x00"):
		return sdk.PropertyErrorf(property, "contains a line break or a NUL")
	case !t.Varies():
		return nil
	case slices.ContainsFunc(strings.Split(text, "/"), func(e string) bool { return e == "." || e == ".." }):
		return sdk.PropertyErrorf(property, "%q combines placeholders with a . or .. element; remove that element", text)
	}
	return nil
}

// FinalDirectory returns the directory for a message, which is the same on every attempt. Errors
// are [sdk.Permanent].
//
// Deprecated: For Fairlead's own use.
func FinalDirectory(t sdk.Template, m *sdk.Message) (string, error) {
	made, err := IDTime(m.ID)
	if err != nil {
		return "", sdk.Permanent(err)
	}
	return t.ExpandPath(m, made)
}

// Target is the destination of one message. It is the same on every attempt and every node, so a
// probe can find what an earlier owner wrote.
//
// Deprecated: For Fairlead's own use.
type Target struct {
	Directory string
	Name      string
	// Second is the fallback name if Name exists. It is unique to the message, and empty unless
	// if_exists is rename.
	Second string
	// former is the fallback name that releases up to 0.4.0 used, if it differs from Second.
	former string
	// bare has the names that earlier releases gave to an email attachment, which lack its own name.
	bare []string
}

// addFallback sets the fallback names for a delivery.
func (t *Target) addFallback(id string) {
	t.Second = MarkedName(t.Name, id)
	if former := insertMark(t.Name, "-"+markOf(id), path.Ext(t.Name), nameMax-sidecarMax); former != t.Second {
		t.former = former
	}
}

// Target expands the templates. It rejects a multipart message, because a file would hold only
// the first part. Errors are [sdk.Permanent].
//
// Deprecated: For Fairlead's own use.
func (p Placement) Target(directory, name sdk.Template, m *sdk.Message) (Target, error) {
	if n := len(m.Parts); n > 1 {
		return Target{}, sdk.Permanent(fmt.Errorf("message has %d parts, but a file holds only one; to receive a mail as a single part, set content: raw on its receive location", n))
	}
	var t Target
	var err error
	if t.Directory, err = FinalDirectory(directory, m); err != nil {
		return Target{}, err
	}
	if t.Name, err = FinalPath(name, m); err != nil {
		return Target{}, err
	}
	if folders, base := path.Split(t.Name); folders != "" {
		t.Directory = path.Join(t.Directory, folders)
		t.Name = base
	}
	bare := t
	t.Name = p.WithAttachmentName(t.Name, m)
	if p.IfExists == ExistsRename {
		t.addFallback(m.DeliveryID())
	}
	if bare.Name != t.Name && name.Unique() {
		if t.Second != "" {
			bare.addFallback(m.DeliveryID())
		}
		t.bare = bare.Names()
	}
	if name := p.SidecarName(t.Name); name != "" {
		if err := CheckName(name); err != nil {
			return Target{}, sdk.Permanent(fmt.Errorf("name of the checksum file %q: %w", name, err))
		}
	}
	return t, nil
}

// Names returns the possible names of the file, the preferred name first. The last one may be a
// name that only earlier releases gave to files, so that a probe finds what they wrote.
func (t Target) Names() []string {
	switch {
	case t.Second == "":
		return []string{t.Name}
	case t.former == "":
		return []string{t.Name, t.Second}
	}
	return []string{t.Name, t.Second, t.former}
}

// BareNames returns the names under which an earlier release may have written an email attachment.
// A probe must check them too, but no file is written under them.
func (t Target) BareNames() []string { return t.bare }

// MarkedName returns the fallback name for a message whose usual name exists. It inserts a
// suffix derived from the delivery ID, so the result is unique to the delivery and the same on
// every attempt. For example, orders.csv.gz becomes orders-3f0a9c1b72de.csv.gz.
//
// Deprecated: For Fairlead's own use.
func MarkedName(name, id string) string {
	return insertMark(name, "-"+markOf(id), filename.Ext(name), nameMax-sidecarMax)
}

func markOf(id string) string {
	sum := sha256.Sum256([]byte(id))
	return hex.EncodeToString(sum[:6])
}

// insertMark inserts mark before the name's extension, and truncates the rest to fit limit.
func insertMark(name, mark, extension string, limit int) string {
	if extension == name || len(extension) > nameMax/2 {
		extension = "" // a hidden file, or one with a dot near the beginning
	}
	stem := strings.TrimSuffix(name, extension)
	for len(stem)+len(mark)+len(extension) > limit {
		_, last := utf8.DecodeLastRuneInString(stem)
		stem = stem[:len(stem)-last]
	}
	return stem + mark + extension
}

// clockLag is how far a file's timestamp may lag the system clock. Kernels update the time they
// use for files only a few hundred times a second.
const clockLag = 20 * time.Millisecond

// timePrecision is the timestamp resolution of the coarsest common file system (FAT).
const timePrecision = 2 * time.Second

// MadeFor reports whether a file with this modification time can have been written for the
// message: it is not older than the message ID, or it has the time that keep_time sets. An older
// file with the same content belongs to an earlier message. precision is the resolution of
// modified.
//
// Deprecated: For Fairlead's own use.
func (p Placement) MadeFor(m *sdk.Message, modified time.Time, precision time.Duration) bool {
	if kept, ok := p.TimeFor(m); ok && modified.Sub(kept).Abs() < timePrecision {
		return true
	}
	made, err := IDTime(m.ID)
	return err == nil && !modified.Before(made.Add(-clockLag).Truncate(precision))
}

// MakeDirectory creates a directory and its missing parents using a protocol's own operations:
// is reports whether a directory exists, and mk creates one. It tolerates other processes
// creating the same directories concurrently.
//
// Deprecated: For Fairlead's own use.
func MakeDirectory(dir string, is func(dir string) (bool, error), mk func(dir string) error) error {
	var missing []string
	// Start at the leaf, because the account may not be allowed to see the parents.
	for at := path.Clean(dir); ; at = path.Dir(at) {
		there, err := is(at)
		if err != nil {
			return fmt.Errorf("check directory %s: %w", at, err)
		}
		if there || at == path.Dir(at) {
			break
		}
		missing = append(missing, at)
	}
	for _, at := range slices.Backward(missing) {
		if err := mk(at); err != nil && !errors.Is(err, fs.ErrExist) {
			if there, lookErr := is(at); lookErr == nil && there {
				continue
			}
			return fmt.Errorf("create directory %s: %w; create it manually, or grant the user permission to create it", at, err)
		}
	}
	return nil
}

// ParseMode parses octal permissions, as accepted by chmod(1).
//
// Deprecated: For Fairlead's own use.
func ParseMode(text string) (fs.FileMode, error) {
	mode, err := strconv.ParseUint(text, 8, 32)
	if err != nil || mode > 0o777 {
		return 0, fmt.Errorf("%q is not a valid mode; use octal digits up to 0777, such as \"0640\"", text)
	}
	return fs.FileMode(mode), nil
}
