package files

import (
	"fmt"
	"path"
	"strings"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/lib/filename"
)

const (
	doneName = "{{name}}"
	doneStem = "{{stem}}"
)

// Values of the done_file_time property.
const (
	doneTimeCompare = "compare"
	doneTimeIgnore  = "ignore"
)

// doneFiles is the parsed done_file property.
type doneFiles struct {
	text string
	// own means that each file has its own done file. before and behind are the text around the
	// placeholder.
	own            bool
	before, behind string
	ignoreCase     bool

	// spelled holds the last doneIndex of each directory in which the case or Unicode form of a done
	// file may differ from the property's.
	spelled sync.Map
}

func parseDone(text string, ignoreCase bool) *doneFiles {
	if text == "" {
		return nil
	}
	d := &doneFiles{text: text, ignoreCase: ignoreCase}
	for _, placeholder := range []string{doneName, doneStem} {
		if before, after, ok := strings.Cut(text, placeholder); ok {
			d.own, d.before, d.behind = true, before, after
		}
	}
	return d
}

// of returns the name of a file's done file, in the case that the property uses.
func (d *doneFiles) of(base string) string {
	if strings.Contains(d.text, doneStem) {
		return d.before + strings.TrimSuffix(base, path.Ext(base)) + d.behind
	}
	return strings.Replace(d.text, doneName, base, 1)
}

// missing returns the reason for rejecting a file that has no done file.
func (d *doneFiles) missing(base string) rejection {
	return rejection{reasons.NoDoneFile, fmt.Sprintf("done_file %q is missing", d.of(base))}
}

func (d *doneFiles) fold(name string) string { return filename.Fold(name, d.ignoreCase) }

// is reports whether base names a done file, whether or not the matching data file exists.
func (d *doneFiles) is(base string) bool {
	base, text, before, behind := d.fold(base), d.fold(d.text), d.fold(d.before), d.fold(d.behind)
	if !d.own {
		return base == text
	}
	return len(base) > len(before)+len(behind) && strings.HasPrefix(base, before) && strings.HasSuffix(base, behind)
}

// doneIndex indexes the done files of one directory.
type doneIndex struct {
	done *doneFiles
	// names holds every name in the directory. folded maps folded names to done files,
	// omitting those that already match a file exactly.
	names  map[string]bool
	folded map[string]string
	// handovers lists the handovers by the folded, lowercase name of their done file.
	handovers map[string][]string
}

func (d *doneFiles) among(names []string) doneIndex {
	r := doneIndex{done: d, names: make(map[string]bool, len(names)), handovers: map[string][]string{}}
	for _, base := range names {
		r.names[base] = true
		if made, ok := parseHandover(base); ok {
			done := filename.Fold(made.name, true)
			r.handovers[done] = append(r.handovers[done], base)
		}
	}
	r.folded = map[string]string{}
	for _, base := range names {
		if d.is(base) {
			r.folded[d.fold(base)] = base
		}
	}
	for _, base := range names {
		if exact := d.of(base); d.own && r.names[exact] {
			delete(r.folded, d.fold(exact))
		}
	}
	return r
}

// by returns the name of the done file that releases a file, spelled as in the listing.
func (r doneIndex) by(base string) (string, bool) {
	exact := r.done.of(base)
	if r.names[exact] {
		return exact, true
	}
	other, ok := r.folded[r.done.fold(exact)]
	return other, ok
}

// usedBy returns the done file and handovers that may apply to a directory entry.
func (r doneIndex) usedBy(base string) (names []string) {
	made, claimed := parseClaim(base)
	if claimed {
		base = made.name
	}
	if made.final || r.done.is(base) {
		return nil
	}
	if done, ok := r.by(base); ok {
		names = append(names, done)
	}
	return append(names, r.handovers[filename.Fold(r.done.of(base), true)]...)
}

// remember keeps a directory's index for [Filter.DoneFile].
func (d *doneFiles) remember(dir string, r doneIndex) {
	if len(r.folded) == 0 {
		d.spelled.Delete(dir)
	} else {
		d.spelled.Store(dir, r)
	}
}

// DoneFile returns the path of the per-file done file to delete along with name, or "" if there
// is none.
func (f *Filter) DoneFile(name string) string {
	if f.done == nil || !f.done.own {
		return ""
	}
	dir, base := path.Split(name)
	if index, ok := f.done.spelled.Load(strings.TrimSuffix(dir, "/")); ok {
		if there, ok := index.(doneIndex).by(base); ok {
			return dir + there
		}
	}
	return dir + f.done.of(base)
}
