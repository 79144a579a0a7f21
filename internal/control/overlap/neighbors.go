package overlap

import (
	"path"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
)

// neighbors holds the endpoints of one source. Few locations ask for them, so they are compiled on demand.
type neighbors struct {
	locations []Location
	ports     []Port

	compile sync.Once
	readers []*reader
	outputs []output
}

func neighborsByLocation(locations []Location, ports []Port) map[string]*neighbors {
	bySource, byLocation := map[string]*neighbors{}, map[string]*neighbors{}
	for _, l := range locations {
		if bySource[l.Source] == nil {
			bySource[l.Source] = &neighbors{}
		}
		n := bySource[l.Source]
		n.locations = append(n.locations, l)
		byLocation[l.Name] = n
	}
	for _, p := range ports {
		if n := bySource[p.Source]; n != nil {
			n.ports = append(n.ports, p)
		}
	}
	return byLocation
}

// BelongsElsewhere reports whether a file that a location passes over is read by another location, or
// written by a port. name is relative to the location's directory.
func (f *Flows) BelongsElsewhere(location, name string) bool {
	n := f.neighbors[location]
	if n == nil {
		return false
	}
	n.compile.Do(n.prepare)
	i := slices.IndexFunc(n.readers, func(r *reader) bool { return r.Name == location })
	if i < 0 {
		return false
	}
	own := n.readers[i]
	directory := path.Join(localpath.Clean(own.directory()), path.Dir(name))
	base := path.Base(name)
	reads := func(r *reader) bool {
		below, reached := r.subdirectories(escape(directory))
		return reached != never && r.enters(below) != never && r.filter.Knows(base)
	}
	writes := func(out output) bool {
		below, reached := own.subdirectories(out.directory)
		return reached != never && matchesOne(path.Join(append(below, out.name)...), name)
	}
	return slices.ContainsFunc(n.readers, reads) || slices.ContainsFunc(n.outputs, writes)
}

func (n *neighbors) prepare() {
	for _, l := range n.locations {
		if r := newReader(l); r != nil && l.Rules.Files {
			n.readers = append(n.readers, r)
		}
	}
	for i := range n.ports {
		n.outputs = append(n.outputs, outputOf(&n.ports[i], func(string) string { return "*" }))
	}
}
