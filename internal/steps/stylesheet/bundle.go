package stylesheet

import (
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
)

// File is a file that is ready for an engine: it is UTF-8, has no DOCTYPE, and refers only to the
// other files of its bundle.
type File struct {
	// Path is the file's path in the deployment.
	Path string
	// Name is the name under which the other files refer to it. It has no directory.
	Name string
	Text []byte

	isData bool
}

// Bundle is a stylesheet or schema, followed by all files that it refers to.
type Bundle []File

var bundleName = regexp.MustCompile(`(?:[a-z]+:/+)?fairlead-\d+\.xml`)

// Explain replaces the names in an engine's error with paths.
func (b Bundle) Explain(text string) string {
	text = strings.NewReplacer(toString, "", toCopy, "").Replace(text)
	return bundleName.ReplaceAllStringFunc(text, func(name string) string {
		if i := slices.IndexFunc(b, func(f File) bool { return f.Name == path.Base(name) }); i >= 0 {
			return b[i].Path
		}
		return name
	})
}

// A visitor checks a document, and replaces each reference in it with the name that link returns.
type visitor func(d *document, link linker) error

// A linker adds a referenced file to the bundle. visit is nil for a file that is only data.
type linker func(reference string, visit visitor) (name string, err error)

func load(first string, files map[string][]byte, visit visitor) (Bundle, error) {
	if _, ok := files[first]; !ok {
		return nil, fmt.Errorf("%s is not listed under the step's files; add it there", first)
	}
	type key struct {
		path   string
		isData bool // data is not checked, so it must not share a name with a stylesheet
	}
	var bundle Bundle
	var visitors []visitor
	names := map[key]string{}
	add := func(path string, visit visitor) string {
		k := key{path, visit == nil}
		if names[k] == "" {
			names[k] = fmt.Sprintf("fairlead-%d.xml", len(bundle))
			bundle, visitors = append(bundle, File{Path: path, Name: names[k], isData: k.isData}), append(visitors, visit)
		}
		return names[k]
	}
	add(first, visit)
	for i := 0; i < len(bundle); i++ {
		from := bundle[i].Path
		d, err := parse(files[from])
		if err == nil && visitors[i] != nil {
			err = visitors[i](d, func(reference string, visit visitor) (string, error) {
				found, err := Resolve(from, reference, files)
				if err != nil {
					return "", err
				}
				return add(found, visit), nil
			})
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", from, err)
		}
		bundle[i].Text = d.edited()
	}
	return bundle, nil
}

// Resolve returns the path in files that a reference in the file from means. As on Windows, a
// backslash is a separator and case does not matter. A URL or an absolute path means the only file
// with that base name, and a .NET type name means the only file with that name and ".xsd".
func Resolve(from, reference string, files map[string][]byte) (string, error) {
	name := strings.ReplaceAll(strings.TrimSpace(reference), `\`, "/")
	if unescaped, err := url.PathUnescape(name); err == nil {
		name = unescaped
	}
	want, absolute := path.Join(path.Dir(from), name), path.IsAbs(name) || strings.Contains(name, ":")
	for _, matches := range []func(string) bool{
		func(p string) bool { return !absolute && path.Clean(p) == want },
		func(p string) bool { return !absolute && strings.EqualFold(path.Clean(p), want) },
		func(p string) bool { return absolute && p != from && strings.EqualFold(path.Base(p), path.Base(name)) },
		func(p string) bool { return strings.EqualFold(path.Base(p), name+".xsd") },
	} {
		var found []string
		for p := range files {
			if matches(p) {
				found = append(found, p)
			}
		}
		if slices.Sort(found); len(found) > 1 {
			return "", fmt.Errorf("%.200s could mean %s or %s; use the exact relative path", reference, found[0], found[1])
		} else if len(found) == 1 {
			return found[0], nil
		}
	}
	if absolute {
		want = "a copy named " + path.Base(name)
	}
	return "", fmt.Errorf("%.200s is not among the step's files; list %.200s there", reference, want)
}

// relink replaces the reference in an attribute. libxml2 ignores the attribute's namespace in places.
func (d *document) relink(e *element, attribute string, link linker, visit visitor) error {
	for _, a := range e.attributes {
		if a.Local == attribute && !a.declaresNamespace() {
			name, err := link(a.value, visit)
			if err != nil {
				return e.errorf("%w", err)
			}
			d.set(a, name)
		}
	}
	return nil
}

// refuseBase refuses xml:base, which would redirect references out of the bundle.
func refuseBase(e *element) error {
	if slices.ContainsFunc(e.attributes, func(a attribute) bool { return a.Space == xmlNamespace && a.Local == "base" }) {
		return e.errorf("xml:base is not allowed; remove it, or output it with xsl:attribute")
	}
	return nil
}
