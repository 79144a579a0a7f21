// Package confine detects symbolic links and Windows junctions that lead out of the directories that
// an application is granted.
package confine

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
)

// Contains reports whether a path is in a directory, going by their text.
func Contains(dir, path string) bool {
	return localpath.SystemOf(path) != "" && strings.HasPrefix(canonical(path), canonical(dir))
}

// canonical gives all spellings of a directory the same form, which ends in a slash.
func canonical(dir string) string {
	return strings.TrimSuffix(localpath.Fold(localpath.Clean(dir)), "/") + "/"
}

// Check returns an error if a path is in a granted directory by its text, but a link takes it out
// of all of them. A granted directory may itself be a link, and the path need not exist. Check
// blocks for as long as the file system does.
func Check(granted []string, path string) error {
	i := slices.IndexFunc(granted, func(dir string) bool { return Contains(dir, path) })
	if i < 0 {
		return nil
	}
	target, links := resolve(path)
	if len(links) == 0 {
		return nil
	}
	// Try the path's own grant first, because another one may be on a share that is down.
	own, ownLinks := resolve(granted[i])
	if Contains(own, target) {
		return nil
	}
	for _, dir := range granted {
		if other, _ := resolve(dir); Contains(other, target) {
			return nil
		}
	}
	link := links[min(len(ownLinks), len(links)-1)] // the first one inside the granted directory
	return fmt.Errorf("link %s leads to %s, outside the application's granted directories; remove the link, or ask an admin to grant its target with `fairlead grant add`", link, target)
}

// maxLinks ends the resolution of links that form a cycle. Operating systems give up sooner.
const maxLinks = 255

// resolve returns the path without links, and the links that it followed. Unlike
// filepath.EvalSymlinks, it follows junctions and accepts elements that do not exist yet.
func resolve(path string) (resolved string, links []string) {
	resolved, rest := split(localpath.Native(path))
	for len(rest) > 0 {
		next := filepath.Join(resolved, rest[0])
		rest = rest[1:]
		target := readLink(next)
		if target == "" || len(links) == maxLinks {
			resolved = next
			continue
		}
		links = append(links, next)
		root, elements := split(target)
		if root == separator { // on Windows, the root of the link's own drive
			root = filepath.VolumeName(resolved) + separator
		}
		if root != "" {
			resolved = root
		}
		rest = append(elements, rest...)
	}
	return resolved, links
}

const separator = string(filepath.Separator)

// split returns the root of a path, which is empty if the path is relative, and its elements.
func split(path string) (root string, elements []string) {
	path = filepath.FromSlash(path)
	root = filepath.VolumeName(path)
	path = path[len(root):]
	if root != "" || strings.HasPrefix(path, separator) {
		root += separator
	}
	return root, strings.FieldsFunc(path, func(r rune) bool { return r == filepath.Separator })
}

// readLink returns the target of a link, or "". It ignores errors, because an element that cannot
// be inspected cannot be traversed either, and the caller's own operation reports that better.
func readLink(path string) string {
	info, err := os.Lstat(path)
	if err != nil || info.Mode()&(fs.ModeSymlink|fs.ModeIrregular) == 0 { // a junction is irregular
		return ""
	}
	target, _ := os.Readlink(path)
	return target
}
