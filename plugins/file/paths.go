package main

import (
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/sdk"
)

// Validation accepts the paths of every operating system, because any node may validate a
// deployment. The runtime places a host only where its paths fit.
//
// Package files gets Windows paths in the form of localpath.ToSlash, and native converts them back.

const onWindows = runtime.GOOS == "windows"

// isWindows reports whether an endpoint with this directory runs on Windows.
func isWindows(directory string) bool { return localpath.Volume(slashed(directory)) != "" }

// slashed converts a configured Windows path for package files. It returns other paths unchanged.
func slashed(path string) string {
	if onWindows {
		path, _ = localpath.AsUNC(path)
	}
	switch {
	case localpath.SystemOf(path) != localpath.Windows:
		return path
	case strings.Contains(path, "{{"): // cleaning would hide a .. from validation
		return localpath.ToSlash(path)
	}
	return localpath.Clean(path)
}

// withText returns a template with other separators. They do not affect its syntax.
func withText(t sdk.Template, text string) sdk.Template {
	if changed, err := sdk.ParseTemplate(text); err == nil {
		return changed
	}
	return t
}

// slashed returns the properties with their paths converted for package files.
func (p receiveProperties) slashed() receiveProperties {
	if isWindows(p.Directory) {
		to, _ := localpath.AsUNC(p.MoveTo.String())
		p.Directory, p.MoveTo = slashed(p.Directory), withText(p.MoveTo, localpath.ToSlash(to))
	}
	return p
}

// slashed returns the properties with their paths converted for package files.
func (p sendProperties) slashed() sendProperties {
	p.Directory = withText(p.Directory, slashed(p.Directory.String()))
	return p
}

// native converts a path from package files for the operating system.
func native(path string) string {
	if !onWindows {
		return path
	}
	path = localpath.Native(path)
	if localpath.CheckName(filepath.Base(path)) == nil || localpath.Volume(path) == "" {
		return path
	}
	// Other systems can create names such as "a." and "nul" on a share. Without this prefix, Windows
	// would open "a" or a device instead.
	if share, ok := strings.CutPrefix(path, `\\`); ok {
		return `\\?\UNC\` + share
	}
	return `\\?\` + path
}

// keyPath returns the encoding of paths in the item keys of a location. On Windows, another
// spelling of the directory must not make delivered files look new.
func keyPath(directory string) func(string) string {
	if !onWindows {
		return escapePath
	}
	folded := localpath.Fold(directory)
	return func(path string) string {
		return escapePath(localpath.Native(folded + strings.TrimPrefix(path, directory)))
	}
}

// checkSystem refuses a directory of another operating system. A reference can resolve to one.
func checkSystem(directory string) error {
	if isWindows(directory) == onWindows { //nolint:staticcheck // the constant depends on the platform
		return nil
	}
	return sdk.PropertyErrorf("directory", "%s is not an absolute path on %s, which this node runs; change it, or leave the node out of possible_owners", directory, runtime.GOOS)
}

// checkWindowsNames rejects a template that yields an invalid Windows name for every message.
func checkWindowsNames(property string, t sdk.Template) error {
	m := &sdk.Message{ID: "x", Context: map[string]string{}}
	for _, name := range t.Properties() {
		m.Context[name] = "x"
	}
	example, err := t.Expand(m, time.Time{})
	if err != nil {
		return nil //nolint:nilerr // each message is checked again
	}
	if err := localpath.CheckNames(example); err != nil {
		return sdk.PropertyErrorf(property, "yields names that are invalid on Windows: %v; change it", err)
	}
	return nil
}

// checkWindows validates the slashed properties of a location that runs on Windows.
func (p receiveProperties) checkWindows() []error {
	errs := []error{checkWindowsNames("move_to", p.MoveTo), checkWindowsNames("move_name", p.MoveName)}
	if err := localpath.CheckNames(p.Directory); err != nil {
		errs = append(errs, sdk.PropertyErrorf("directory", "is not a valid path: %v", err))
	}
	volume := localpath.Volume(p.Directory)
	if archive := p.Archive(p.Directory); archive != "" && !strings.EqualFold(localpath.Volume(archive), volume) {
		errs = append(errs, sdk.PropertyErrorf("move_to", "is not on %s, like directory; files can be moved only within a drive or share", volume))
	}
	return errs
}

// checkWindows validates the slashed properties of a port that runs on Windows.
func (p sendProperties) checkWindows() []error {
	errs := []error{checkWindowsNames("directory", p.Directory), checkWindowsNames("name", p.Name)}
	if strings.Contains(localpath.Volume(p.Directory.String()), "{{") {
		errs = append(errs, sdk.PropertyErrorf("directory", "has a placeholder in the name of the server or share; use one send port for each share"))
	}
	return errs
}
