package bindings

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
)

var (
	nonNameChars  = regexp.MustCompile(`[^a-z0-9]+`)
	camelBoundary = regexp.MustCompile(`([a-z0-9])([A-Z])`)
)

// slug converts text to a valid Fairlead name of at most the given length.
func slug(text string, most int) string {
	text = strings.Trim(nonNameChars.ReplaceAllString(strings.ToLower(camelBoundary.ReplaceAllString(text, "$1-$2")), "-"), "-")
	return strings.TrimRight(text[:min(len(text), most)], "-")
}

// names assigns unique names within one namespace. It holds the last suffix tried for each name.
type names map[string]int

func (n names) of(title, otherwise string) string {
	const most = 50 // leaves room for a disambiguating suffix
	base := cmp.Or(slug(title, most), otherwise)
	name := base
	for n[name] > 0 {
		n[base]++
		name = fmt.Sprintf("%s-%d", base, n[base])
	}
	n[name] = 1
	return name
}

func (x *Export) nameAll() {
	x.locationNames, x.portNames = names{}, names{}
	for _, l := range x.locations {
		l.name = x.locationNames.of(l.title, "location")
	}
	for _, p := range x.ports {
		p.name = x.portNames.of(p.title, "port")
		if p.secondary != nil {
			p.secondary.name = x.portNames.of(p.name+"-backup", "port")
		}
	}
}

// typeName returns a .NET type's name without its namespace and assembly.
func typeName(qualified string) string {
	qualified, _, _ = strings.Cut(qualified, ",")
	return qualified[strings.LastIndex(qualified, ".")+1:]
}
