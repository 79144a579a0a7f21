package manual

import (
	"bytes"
	_ "embed" // for the layout and the style sheet
	"fmt"
	"html/template"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// The console and the static site have the same files. All links are relative, so they work at any address.

const (
	styleFile  = "manual.css"
	searchFile = "search.html"
)

var (
	//go:embed manual.css
	style []byte
	//go:embed layout.html
	layoutText string
)

// view is the data of the layout.
type view struct {
	Title, Root string
	// Chapters are the headings of the table of contents, and Headings those of this page.
	Chapters, Headings []link
	Content            template.HTML
	// Served adds the search and the way back to the console.
	Served  bool
	Query   string
	Results []Result
}

type link struct{ Text, Href string }

// headings returns links to a page's main sections.
func (p *Page) headings(address string) []link {
	var links []link
	for _, s := range p.sections {
		if s.level == 2 {
			links = append(links, link{s.heading, address + "#" + s.anchor})
		}
	}
	return links
}

func (p *Page) view() view {
	content := template.HTML(p.html) // rendered from the embedded Markdown, in which visit has refused HTML
	v := view{Title: p.Title, Root: p.root(), Content: content}
	if p.Topic != Home {
		v.Headings = p.headings("")
	}
	return v
}

func (m *Manual) render(v view) ([]byte, error) {
	v.Chapters = m.pages[Home].headings(v.Root + Href(Home))
	var out bytes.Buffer
	err := m.layout.Execute(&out, v)
	return out.Bytes(), err
}

// file returns a file of the site. The error is fs.ErrNotExist if there is none.
func (m *Manual) file(name string, served bool) ([]byte, error) {
	example, isExample := strings.CutPrefix(name, exampleFolder)
	switch page := m.pages[strings.TrimSuffix(name, ".html")]; {
	case isExample && m.examples[example] != nil:
		return m.examples[example], nil
	case page != nil:
		v := page.view()
		v.Served = served
		return m.render(v)
	case name == styleFile:
		return style, nil
	case strings.HasPrefix(name, imageFolder):
		return fs.ReadFile(m.files, "docs/"+name)
	}
	return nil, fs.ErrNotExist
}

// Serve answers a request for a file of the site. It returns fs.ErrNotExist, and writes nothing, if
// there is no such file.
func (m *Manual) Serve(w http.ResponseWriter, r *http.Request, name string) error {
	if name == "" {
		name = Href(Home)
	}
	content, err := m.file(name, true)
	if name == searchFile {
		query := r.URL.Query().Get("q")
		content, err = m.render(view{Title: "Search", Served: true, Query: query, Results: m.Search(query)})
	}
	if err != nil {
		return err
	}
	if strings.HasPrefix(name, exampleFolder) {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	}
	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(content))
	return nil
}

// WriteSite writes the pages into a directory, without the search. It leaves other files there alone.
func (m *Manual) WriteSite(dir string) error {
	images, err := fs.ReadDir(m.files, "docs/"+strings.TrimSuffix(imageFolder, "/"))
	if err != nil {
		return err
	}
	names := []string{styleFile}
	for _, image := range images {
		names = append(names, imageFolder+image.Name())
	}
	for example := range m.examples {
		names = append(names, exampleFolder+example)
	}
	for topic := range m.pages {
		names = append(names, Href(topic))
	}
	for _, name := range names {
		content, err := m.file(name, false)
		if err != nil {
			return fmt.Errorf("render %s: %w", name, err)
		}
		target := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(target, content, 0o644); err != nil {
			return err
		}
	}
	return nil
}
