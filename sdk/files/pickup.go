package files

import (
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/filename"
	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/sdk"
)

// Values of the after_delivery property.
const (
	AfterDelete = "delete"
	AfterMove   = "move"
	AfterKeep   = "keep"
)

// Values of the retake property.
const (
	RetakeChanged = "changed"
	RetakeNever   = "never"
)

// PickupOptions holds the endpoint properties that control when a receive location picks up a file and
// what happens to it after delivery. Embed it in the properties struct next to a [Selection],
// and call Problems from Validate.
type PickupOptions struct {
	StableFor      sdk.Duration `json:"stable_for" jsonschema:"default=2s" jsonschema_description:"How long a file's size and modification time must stay unchanged before it is picked up. If unset, a file that may be incomplete waits for max_write_pause instead. Use 0s only if writers rename complete files into place."`
	MaxWritePause  sdk.Duration `json:"max_write_pause" jsonschema:"default=30s" jsonschema_description:"How long a file must stay unchanged if nothing else, such as a done file, shows that it is complete. The wait is at least 2s. Ignored if stable_for is set."`
	AfterDelivery  string       `json:"after_delivery" jsonschema:"enum=delete,enum=move,enum=keep,default=delete" jsonschema_description:"What to do with a file after delivery: delete it, move it to move_to, or keep it in place."`
	MoveTo         sdk.Template `json:"move_to,omitzero" jsonschema_description:"Target directory for after_delivery: move. It must be on the same file system, and is created if missing. A relative path is resolved against directory. May contain {{now:2006/01/02}}, the time of the move. Subdirectory structure is preserved."`
	MoveName       sdk.Template `json:"move_name,omitzero" jsonschema_description:"File name in move_to. May contain {{filename}}, {{now:LAYOUT}} and the file's context properties. Defaults to the original name. An existing file is never overwritten; the moved file gets a suffix instead."`
	Claim          bool         `json:"claim" jsonschema:"default=false" jsonschema_description:"Rename each file in place before reading it, to a name that contains the owner's epoch. This keeps other readers and former owners away from the file, and a writer that reuses the name creates a new file. A new owner adopts the claims of a failed one. Requires permission to rename; not allowed with after_delivery: keep."`
	Retake         string       `json:"retake" jsonschema:"enum=changed,enum=never,default=changed" jsonschema_description:"With after_delivery: keep, when to pick up a file again: changed (when its size or modification time changes) or never (not while a file with that name exists)."`
	RetakeInterval sdk.Duration `json:"retake_interval" jsonschema:"default=0s" jsonschema_description:"With after_delivery: keep, pick up every file again at this interval, aligned to the Unix epoch in UTC. 0s disables this."`

	// StableForUnset and MaxWritePauseUnset mean that the value is the default, and not the user's choice.
	StableForUnset     bool `json:"-" unset:"stable_for"`
	MaxWritePauseUnset bool `json:"-" unset:"max_write_pause"`
}

// Problems returns the validation errors, each an [sdk.PropertyError]. directory is the
// directory being read.
func (t PickupOptions) Problems(directory string) []error {
	var errs []error
	problem := func(property, format string, args ...any) {
		errs = append(errs, sdk.PropertyErrorf(property, format, args...))
	}
	if t.StableFor.D() < 0 {
		problem("stable_for", "is %v; must be 0s (no wait) or greater", t.StableFor.D())
	}
	to := t.MoveTo.String()
	switch {
	case t.AfterDelivery == AfterMove && to == "":
		problem("move_to", "is required with after_delivery: move")
	case t.AfterDelivery != AfterMove && to != "":
		problem("move_to", "has no effect with after_delivery: %s; set after_delivery: move", t.AfterDelivery)
	case to != "" && t.Archive(directory) == path.Clean(directory):
		problem("move_to", "can resolve to the directory being read, so files would be picked up again; start with a fixed subdirectory, such as archive/{{now:2006}}")
	}
	if len(t.MoveTo.Properties()) > 0 {
		problem("move_to", "uses {{%s}}; only {{now:LAYOUT}} is allowed, because other values are untrusted and could point anywhere", t.MoveTo.Properties()[0])
	}
	if name := t.MoveName.String(); name != "" && t.AfterDelivery != AfterMove {
		problem("move_name", "has no effect with after_delivery: %s; set after_delivery: move", t.AfterDelivery)
	} else if strings.ContainsAny(name, "/\\") {
		problem("move_name", "%q contains a slash or backslash; put the directory in move_to", name)
	}
	if t.MoveName.Unique() {
		problem("move_name", "uses {{fairlead.id}}, which is not available here; use the file's own properties, such as {{filename}}")
	}
	keep := t.AfterDelivery == AfterKeep
	if t.Claim && keep {
		problem("claim", "conflicts with after_delivery: keep, because claiming renames the file; set after_delivery to delete or move")
	}
	if !keep && t.Retake == RetakeNever {
		problem("retake", "has no effect with after_delivery: %s; set after_delivery: keep", t.AfterDelivery)
	}
	if !keep && t.RetakeInterval.D() != 0 {
		problem("retake_interval", "has no effect with after_delivery: %s; set after_delivery: keep", t.AfterDelivery)
	} else if d := t.RetakeInterval.D(); d != 0 && d < time.Second {
		problem("retake_interval", "is %v; must be 0s (disabled) or at least 1s", d)
	}
	return errs
}

// Identity returns the key of a file's item. If all versions share that key, it also returns the
// version. path is the file's path, and versioned is the path with the attributes that identify
// this version.
//
// Deprecated: For Fairlead's own use.
func (t PickupOptions) Identity(path, versioned string, now time.Time) (key, version string) {
	key = versioned
	if t.Retake == RetakeNever {
		key, version = path, versioned
	}
	if d := t.RetakeInterval.D(); d > 0 {
		key = fmt.Sprintf("%s|%d", key, intervalNumber(now, d))
	}
	return key, version
}

// Archive returns the fixed part of move_to, resolved against directory, or "" if move_to is not
// set. Files under it are never picked up.
//
// Deprecated: For Fairlead's own use.
func (t PickupOptions) Archive(directory string) string {
	to := t.MoveTo.String()
	if to == "" {
		return ""
	}
	if fixed, _, changing := strings.Cut(to, "{{"); changing {
		to = fixed[:strings.LastIndexByte(fixed, '/')+1]
	}
	return resolvePath(directory, to)
}

// resolvePath resolves to against directory, unless to is absolute.
func resolvePath(directory, to string) string {
	if localpath.Volume(directory) != "" && localpath.Volume(to) != "" {
		return localpath.Clean(to)
	}
	if path.IsAbs(to) {
		return path.Clean(to)
	}
	return path.Join(directory, to)
}

// Target returns the directory and name that a delivered file is moved to. name is the file's
// path relative to the location's directory. A delivered file must always have a target, so
// invalid characters become underscores, and the file keeps its own name if move_name still
// yields an invalid one.
//
// Deprecated: For Fairlead's own use.
func (t PickupOptions) Target(directory, name string, item sdk.Item, now time.Time) (dir, base string) {
	m := &sdk.Message{Context: item.Context}
	below, base := path.Split(name)
	if t.MoveName.String() != "" {
		if made, err := t.MoveName.Expand(m, now); err == nil {
			if localpath.Volume(directory) != "" {
				made = localpath.Sanitize(made)
			}
			if made = strings.Map(usable, made); CheckName(made) == nil {
				base = made
			}
		}
	}
	to, err := t.MoveTo.Expand(m, now)
	if err != nil {
		to = t.Archive(directory) // unreachable: Problems allows only {{now}}, which always expands
	}
	return path.Join(resolvePath(directory, to), below), base
}

func usable(r rune) rune {
	if r < ' ' || strings.ContainsRune("\x7f/\\", r) {
		return '_'
	}
	return r
}

// Marked returns the fallback name for a file whose name already exists in move_to. The suffix
// is derived from the key, so it is the same on every attempt. For example, orders.csv becomes
// orders.3f0a9c1b72de.csv. A very long name is truncated to fit.
//
// Deprecated: For Fairlead's own use.
func Marked(base, key string) string {
	return insertMark(base, "."+markOf(key), filename.Ext(base), nameMax)
}

// formerMarked is [Marked] as it was up to release 0.4.0.
func formerMarked(base, key string) string { return insertMark(base, "."+markOf(key), "", nameMax) }

// ErrTaken reports that both a name and its [Marked] form exist.
//
// Deprecated: For Fairlead's own use.
var ErrTaken = errors.New("both the name and its suffixed fallback already exist; remove one of them")
