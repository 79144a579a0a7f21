package files

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// maxSubfolders is the maximum of max_depth.
const maxSubfolders = 32

// KeepsSubfolders reports whether a port's name has a placeholder such as {{sftp.path}}, which puts
// each file in the subfolder that it had at its source.
//
// Deprecated: For Fairlead's own use.
func KeepsSubfolders(name sdk.Template) bool { return pathProperty(name) != "" }

// pathProperty returns the template's first ADAPTER.path, or "".
func pathProperty(name sdk.Template) string {
	for _, property := range name.Properties() {
		if adapter, rest, _ := strings.Cut(property, "."); rest == "path" && adapter != "custom" {
			return property
		}
	}
	return ""
}

// FinalPath is like [FinalName], but puts the folders of an ADAPTER.path in front of the name.
//
// Deprecated: For Fairlead's own use.
func FinalPath(name sdk.Template, m *sdk.Message) (string, error) {
	property := pathProperty(name)
	value := m.Context[property]
	if property == "" || !strings.Contains(value, "/") {
		return FinalName(name, m)
	}
	if err := checkRelativePath(value); err != nil {
		return "", sdk.Permanent(fmt.Errorf("name %q: property %s is %q, which %w; rename the file or folder at its source", name, property, value, err))
	}
	folders, base := path.Split(value)
	flat := *m
	flat.Context = maps.Clone(m.Context)
	flat.Context[property] = base
	final, err := FinalName(name, &flat)
	if err != nil {
		return "", err
	}
	return folders + final, nil
}

// checkRelativePath rejects an untrusted path that any server could resolve outside the directory.
func checkRelativePath(value string) error {
	elements := strings.Split(value, "/")
	first := elements[0]
	isDrive := strings.Index(first, ":") == 1
	onlyDots := func(element string) bool { return strings.Trim(element, ". ") == "" } // Windows drops trailing spaces
	switch {
	case first == "", first[0] == '~', first[0] == ' ', isDrive: // FTP servers skip spaces, and expand ~
		return errors.New("starts with a slash, a tilde, a space or a drive letter")
	case slices.ContainsFunc(elements, onlyDots):
		return errors.New("has an element that is empty or consists of dots")
	case len(elements) > maxSubfolders+1:
		return fmt.Errorf("has more than %d levels of folders", maxSubfolders)
	}
	for _, element := range elements {
		if err := CheckName(element); err != nil {
			return fmt.Errorf("has an element that %w", err)
		}
	}
	return nil
}
