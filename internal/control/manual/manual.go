// Package manual turns the repository's Markdown files into the manual that the program carries. It
// has the pages for a terminal and for a browser, and searches them.
package manual

import (
	"cmp"
	"fmt"
	"html/template"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/fairlead-io/fairlead"
)

// Home is the topic of the table of contents.
const Home = "index"

// Manual is read-only, and safe for concurrent use.
type Manual struct {
	files fs.FS
	// pages has each page by its topic, and places the place of each Markdown file by its path.
	pages  map[string]*Page
	places map[string]place
	// examples has the content of the other files that pages link to, by their path.
	examples map[string][]byte
	index    func() *index
	layout   *template.Template
}

// Page is one topic. An adapter's page consists of its guide and the reference of its properties.
type Page struct {
	// Topic is the page's name in commands and addresses, such as how-to/tables.
	Topic, Title string
	html         string
	sections     []section
}

// section is a heading and the text up to the next one.
type section struct {
	anchor, heading string
	level           int
	// lines has the text of each paragraph and table row, and code that of all code blocks.
	lines []string
	code  string
	// markdown has topics as the targets of its links.
	markdown string
}

// place says where the content of a Markdown file is.
type place struct {
	topic string
	// appendix is the anchor of the heading under which the file follows another one, or empty.
	appendix string
}

// anchor returns the anchor on the page for an anchor in the file.
func (p place) anchor(inFile string) string {
	if p.appendix == "" || inFile == "" {
		return cmp.Or(p.appendix, inFile)
	}
	return p.appendix + "-" + inFile
}

// Load returns the program's manual. The first call parses it.
var Load = sync.OnceValues(func() (*Manual, error) { return parse(fairlead.Manual) })

func parse(files fs.FS) (*Manual, error) {
	m := &Manual{files: files, pages: map[string]*Page{}, places: map[string]place{}, examples: map[string][]byte{}}
	m.index = sync.OnceValue(func() *index { return newIndex(m.Pages()) })
	var err error
	if m.layout, err = template.New("layout").Funcs(template.FuncMap{"href": Href}).Parse(layoutText); err != nil {
		return nil, fmt.Errorf("parse the manual's layout: %w", err)
	}
	err = fs.WalkDir(files, ".", func(file string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(file, ".md") {
			m.places[file] = m.placeOf(file)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("list the manual: %w", err)
	}
	guidesFirst := func(a, b string) int { return cmp.Compare(m.places[a].appendix, m.places[b].appendix) }
	for _, file := range slices.SortedFunc(maps.Keys(m.places), guidesFirst) {
		if err := m.add(file); err != nil {
			return nil, fmt.Errorf("render %s: %w", file, err)
		}
	}
	return m, nil
}

func (m *Manual) placeOf(file string) place {
	name := strings.TrimSuffix(file, ".md")
	if adapter, ok := strings.CutPrefix(name, "docs/reference/adapters/"); ok {
		if _, err := fs.Stat(m.files, "plugins/"+adapter+"/README.md"); err == nil {
			return place{topic: "adapters/" + adapter, appendix: "properties"}
		}
	}
	switch name {
	case "docs/README":
		return place{topic: Home}
	case "README":
		return place{topic: "overview"}
	case "SECURITY":
		return place{topic: "vulnerabilities"}
	case "configs/recipes/README":
		return place{topic: "recipes/xml"}
	}
	folders := strings.NewReplacer("plugins/steps/docs/", "steps/", "plugins/", "adapters/", "docs/", "", "configs/", "", "/README", "")
	return place{topic: strings.ToLower(folders.Replace(name))}
}

// Pages returns all pages, sorted by topic.
func (m *Manual) Pages() []*Page {
	return slices.SortedFunc(maps.Values(m.pages), func(a, b *Page) int { return cmp.Compare(a.Topic, b.Topic) })
}

// Find returns the pages that a name can mean: a topic, its last element, or the path of a file in
// the repository, as messages print it.
func (m *Manual) Find(name string) []*Page {
	name, _, _ = strings.Cut(name, "#")
	if page := m.pages[cmp.Or(m.places[name].topic, strings.ToLower(name))]; page != nil {
		return []*Page{page}
	}
	return slices.DeleteFunc(m.Pages(), func(p *Page) bool { return !strings.EqualFold(path.Base(p.Topic), name) })
}

// Example returns a file that a page links to, by its path in the repository, or nil.
func (m *Manual) Example(name string) []byte { return m.examples[name] }

// Markdown returns the section with an anchor, and its subsections. For any other anchor, it returns the page.
func (p *Page) Markdown(anchor string) string {
	first := max(0, slices.IndexFunc(p.sections, func(s section) bool { return s.anchor == anchor }))
	var text strings.Builder
	for i, s := range p.sections[first:] {
		if i > 0 && s.level <= p.sections[first].level {
			break
		}
		text.WriteString(s.markdown)
	}
	return text.String()
}

// Has reports whether a page exists, with the anchor if the target has one, as in reference/alerts#no-quorum.
func (m *Manual) Has(target string) bool {
	topic, anchor, _ := strings.Cut(target, "#")
	page := m.pages[topic]
	return page != nil && (anchor == "" || page.hasAnchor(anchor))
}

func (p *Page) hasAnchor(anchor string) bool {
	return slices.ContainsFunc(p.sections, func(s section) bool { return s.anchor == anchor })
}
