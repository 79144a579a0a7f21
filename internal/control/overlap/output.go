package overlap

import (
	"context"
	"encoding/json"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// certainty tells whether a location picks up a port's output. The certainty of several conditions
// together is their minimum.
type certainty int

const (
	never certainty = iota
	maybe
	always
)

// reader is a location with its compiled selection.
type reader struct {
	Location
	// The fields below are set if the location reads files.
	options fileOptions
	// filter applies the whole selection, and builtIn only the pattern and the rules for hidden and
	// temporary files.
	filter, builtIn *files.Filter
}

type fileOptions struct {
	files.Selection
	files.PickupOptions
}

// newReader returns nil if the location's selection is unknown, such as one with a reference.
func newReader(l Location) *reader {
	r := &reader{Location: l}
	if !l.Rules.Files {
		return r
	}
	for _, properties := range []Endpoint{l.Rules.defaults, l.Endpoint} {
		data, err := json.Marshal(properties)
		if err != nil || json.Unmarshal(data, &r.options) != nil {
			return nil
		}
	}
	if localpath.Volume(r.directory()) != "" {
		r.options.MoveTo, _ = sdk.ParseTemplate(localpath.ToSlash(r.options.MoveTo.String())) // separators do not affect its syntax
	}
	var err error
	o := r.options
	if r.filter, err = o.Filter(); err != nil {
		return nil
	}
	r.builtIn, _ = files.Selection{Pattern: o.Pattern, IgnoreCase: o.IgnoreCase, IncludeHidden: o.IncludeHidden}.Filter() // part of a valid selection
	return r
}

// output describes the files that a port writes, with a path.Match pattern for each part.
type output struct{ directory, name string }

// outputOf returns a port's output. value returns the pattern for a placeholder.
func outputOf(p *Port, value func(placeholder string) string) output {
	directory := p.Rules.text(p.Endpoint, p.Rules.writes.Directory)
	if localpath.Volume(directory) != "" {
		directory = localpath.ToSlash(directory)
	}
	return output{expand(directory, value), expand(p.Rules.text(p.Endpoint, p.Rules.writes.Name), value)}
}

// picks reports whether the location picks up the output of a port with the same source.
func (r *reader) picks(p *Port, out output) certainty {
	c := always
	// Different nodes may have different disks, or different servers under one name.
	onNode := func(node string) bool { return slices.Contains(p.Owners, node) }
	if len(r.Owners) > 0 && len(p.Owners) > 0 && !slices.ContainsFunc(r.Owners, onNode) {
		c = maybe
	}
	if !r.Rules.Files {
		return min(c, r.picksMessages(p))
	}
	below, reached := r.subdirectories(out.directory)
	if reached == never {
		return never
	}
	o := r.options
	mayWait := o.DoneFile != ""
	skipsKnown := o.Retake == files.RetakeNever || r.mirrors(p)
	mayKnowName := skipsKnown && !strings.Contains(out.name, idPattern)
	mayBeRenamed := p.Rules.Meets(p.Endpoint, p.Rules.writes.Renames) && o.Pattern != "*"+path.Ext(o.Pattern)
	if mayWait || mayKnowName || mayBeRenamed {
		c = maybe
	}
	return min(c, reached, r.enters(below), r.picksName(out.name))
}

// mirrors reports whether the location keeps its files and the port keeps their times. A file that
// comes back unchanged is then not read again, which ends a two-way sync.
func (r *reader) mirrors(p *Port) bool {
	return r.options.AfterDelivery == files.AfterKeep && p.Rules.Meets(p.Endpoint, "keep_time=true")
}

// picksMessages is picks for a source without files.
func (r *reader) picksMessages(p *Port) certainty {
	rules := r.Rules
	// A queue's source identity omits its broker, so that records survive a change of address.
	for _, address := range rules.addresses {
		if rules.text(r.Endpoint, address) != p.Rules.text(p.Endpoint, address) {
			return never
		}
	}
	isSet := func(property string) bool { return r.Endpoint[property] != nil }
	c := always
	selectsPart := rules.Directory != "" || rules.Pattern != "" || rules.members(r.Endpoint) != nil
	if selectsPart || slices.ContainsFunc(slices.Concat(rules.Filters, rules.Equal), isSet) {
		c = maybe
	}
	// Other credentials may select another account on the same broker.
	for property, value := range p.Endpoint {
		if property != p.Rules.writes.Topic && isSet(property) && !reflect.DeepEqual(value, r.Endpoint[property]) {
			c = maybe
		}
	}
	read, written := rules.text(r.Endpoint, rules.Topic), p.Rules.text(p.Endpoint, p.Rules.writes.Topic)
	fixed, _, isTemplate := strings.Cut(written, "{{")
	switch wildcard := strings.IndexAny(read, rules.Wildcards); {
	case read == "" || read == written:
		return c
	case wildcard >= 0 && strings.HasPrefix(written, read[:wildcard]), isTemplate && strings.HasPrefix(read, fixed):
		return maybe
	}
	return never
}

func (r *reader) directory() string { return r.Rules.text(r.Endpoint, r.Rules.Directory) }

// subdirectories returns the patterns for the levels between the location's directory and an
// output directory, and whether the output is in the location's directory at all.
func (r *reader) subdirectories(directory string) (below []string, c certainty) {
	own := localpath.Clean(r.directory())
	c = always
	if path.IsAbs(own) != path.IsAbs(directory) {
		c = maybe // a relative path starts at the login directory, which may be the root
	}
	levels := elements(directory)
	for _, name := range elements(own) {
		if len(levels) == 0 {
			return nil, never
		}
		level := levels[0]
		if localpath.Volume(own) != "" {
			level = strings.ToLower(level)
			name = strings.ToLower(name)
		}
		if !matchesOne(level, name) {
			return nil, never
		}
		if _, fixed := literal(level); !fixed {
			c = maybe
		}
		levels = levels[1:]
	}
	return levels, c
}

func elements(directory string) []string {
	return slices.DeleteFunc(strings.Split(path.Clean(directory), "/"), func(e string) bool { return e == "" || e == "." })
}

// enters reports whether the location reads the subdirectory with the given levels.
func (r *reader) enters(levels []string) certainty {
	c := always
	var names []string
	for _, level := range levels {
		if _, fixed := literal(level); !fixed && len(r.options.ExcludeDirectories) > 0 {
			c = maybe
		}
		names = append(names, example(level))
	}
	own := localpath.Clean(r.directory())
	archive := r.options.Archive(own)
	isArchive := func(dir string) bool { return strings.EqualFold(path.Join(own, dir), archive) } // the server may ignore case
	depth := -1
	_ = r.filter.Walk(context.Background(), func(context.Context, string) ([]string, error) { // this tree cannot fail
		depth++
		return names[depth:min(depth+1, len(names))], nil
	}, isArchive)
	if depth < len(names) || slices.Contains(names, "..") {
		return never
	}
	return c
}

// picksName reports whether the location selects the names that match a pattern.
func (r *reader) picksName(names string) certainty {
	if name, fixed := literal(names); fixed {
		if r.filter.RejectsName(name) != "" {
			return never
		}
		return always
	}
	fold := func(pattern string) string {
		if r.options.IgnoreCase {
			return strings.ToLower(pattern)
		}
		return pattern
	}
	names = fold(names)
	c := always
	if r.options.Regexp != "" {
		c = maybe
	}
	for _, excluded := range r.options.Exclude {
		if matchesAll(fold(excluded), names) {
			return never
		}
		if haveNameInCommon(fold(excluded), names) {
			c = maybe
		}
	}
	switch pattern := fold(r.options.Pattern); {
	case !haveNameInCommon(pattern, names):
		return never
	case !matchesAll(pattern, names):
		return maybe
	case r.builtIn.RejectsName(example(names)) != "":
		return never
	}
	return c
}
