package grants

import (
	"cmp"
	"net"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
)

var (
	placeholder = regexp.MustCompile(`\{\{\s*(?:now:([^}]*)|[^}]*)\}\}`)
	urlStart    = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9+]*://((?:\$\{[^}]*\}|[^/?#])+)`)
	baseURL     = regexp.MustCompile(`^(\$\{[^}]*\})/`)
)

// authority returns the host and port of a URL, and any other address unchanged.
func authority(address string) string {
	if m := baseURL.FindStringSubmatch(address); m != nil {
		return m[1]
	}
	m := urlStart.FindStringSubmatch(address)
	switch {
	case m == nil:
		return address
	case isOpaque(m[1]):
		return m[1]
	}
	return cmp.Or(m[1][strings.LastIndexByte(m[1], '@')+1:], m[1])
}

func listenPort(address string) string {
	if _, port, err := net.SplitHostPort(address); err == nil && port != "" && !isOpaque(address) {
		return port
	}
	return address
}

// expansions returns what a template's own text can contribute to a path. Time layouts are copied
// to the result, and the values of properties cannot add path elements.
func expansions(template string) []string {
	if strings.Contains(template, "${") { // references are resolved first, and can add anything
		return []string{template}
	}
	return []string{placeholder.ReplaceAllString(template, "$1"), placeholder.ReplaceAllString(template, "")}
}

// fixedDir returns the directory that contains every expansion of a template. If there may be
// none, it returns the template, which is opaque.
func fixedDir(template string) string {
	start, _, found := strings.Cut(template, "{{")
	end := strings.LastIndexByte(start, '/')
	if localpath.SystemOf(start) == localpath.Windows {
		end = strings.LastIndexAny(start, `/\`)
	}
	if !found || end <= 0 || slices.ContainsFunc(expansions(template), isOpaque) {
		return template
	}
	return start[:end]
}

// moveTarget returns the directory that move_to needs in addition to dir, or "".
func moveTarget(dir, target string) string {
	rooted := func(p string) bool { return localpath.SystemOf(p) != "" || strings.HasPrefix(p, `\`) }
	switch {
	case slices.ContainsFunc(expansions(target), rooted):
		return fixedDir(target)
	case !slices.ContainsFunc(expansions(target), isOpaque):
		return ""
	case strings.Contains(dir+target, "{"):
		return dir + "/" + target
	}
	return localpath.Clean(dir + "/" + target)
}

func mayBeLocal(path string) bool { return isOpaque(path) || localpath.SystemOf(path) != "" }
