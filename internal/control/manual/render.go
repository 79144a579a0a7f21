package manual

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	tableast "github.com/yuin/goldmark/v2/extension/ast"
	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/renderer/html"
	"github.com/yuin/goldmark/v2/text"
)

const (
	// repository is where links lead that leave the manual, such as those to source files.
	repository = "https://github.com/fairlead-io/fairlead/blob/main/"
	// imageFolder has the pictures, below docs in the repository.
	imageFolder = "images/"
	// exampleFolder has the other files that pages link to, under their paths in the repository.
	exampleFolder = "files/"
	// lineBreak is the only HTML that a page may contain, because a table's cell has no other way.
	lineBreak = "<br>"
)

var (
	markdownParser = parser.New(parser.WithExtensions(extension.NewTableParser()))
	htmlRenderer   = html.New(html.WithUnsafe(), html.WithExtensions(extension.NewTableHTMLRenderer()))

	notInAnchor = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
	// comment matches the lines that instruct tests and editors.
	comment = regexp.MustCompile(`(?m)^ *<!--.*-->\n`)
)

// document is a Markdown file that is being added to its page.
type document struct {
	manual *Manual
	page   *Page
	file   string
	place  place
	source []byte
	// topics has pairs of a link as it is written, and as a terminal shows it.
	topics []string
	// starts has the offset of each heading.
	starts []int
}

// add appends a Markdown file to its page.
func (m *Manual) add(file string) error {
	source, err := fs.ReadFile(m.files, file)
	if err != nil {
		return err
	}
	d := &document{manual: m, file: file, place: m.places[file], source: comment.ReplaceAll(source, nil)}
	if d.page = m.pages[d.place.topic]; d.page == nil {
		d.page = &Page{Topic: d.place.topic}
		m.pages[d.place.topic] = d.page
	} else if d.place.appendix == "" {
		return fmt.Errorf("another file has the topic %s", d.place.topic)
	}
	if d.place.appendix != "" {
		d.source = asAppendix(d.source)
	}
	root := markdownParser.Parse(d.source)
	if first, ok := root.FirstChild().(*ast.Heading); !ok || d.page.Title == "" && first.Level != 1 {
		return errors.New("the first line must be the title")
	}
	if err := ast.Walk(root, d.visit); err != nil {
		return err
	}
	var rendered strings.Builder
	if err := htmlRenderer.Render(&rendered, d.source, root); err != nil {
		return err
	}
	d.page.html += rendered.String()
	d.page.Title = d.page.sections[0].heading
	d.storeMarkdown()
	return nil
}

// storeMarkdown gives each of the file's sections its source.
func (d *document) storeMarkdown() {
	relink := strings.NewReplacer(d.topics...)
	sections := d.page.sections[len(d.page.sections)-len(d.starts):]
	bounds := slices.Concat([]int{0}, d.starts[1:], []int{len(d.source)})
	for i := range sections {
		sections[i].markdown = relink.Replace(string(d.source[bounds[i]:bounds[i+1]]))
	}
}

// asAppendix replaces the introduction of a generated reference, and lowers its headings.
func asAppendix(reference []byte) []byte {
	_, tables, _ := strings.Cut(string(reference), "\n## ")
	return []byte("\n## Properties\n\nThese go under `endpoint`.\n\n### " + strings.ReplaceAll(tables, "\n## ", "\n### "))
}

func (d *document) visit(node ast.Node, entering bool) (ast.WalkStatus, error) {
	if !entering {
		return ast.WalkContinue, nil
	}
	switch n := node.(type) {
	case *ast.Heading:
		d.addSection(n)
	case *ast.Paragraph, *tableast.TableRow:
		d.section().lines = append(d.section().lines, d.textOf(n))
	case *ast.CodeBlock:
		d.section().code += n.Value.Str(d.source)
	case *ast.Link:
		n.Destination = d.relink(n.Destination)
	case *ast.Image:
		n.Destination = d.relink(n.Destination)
	case *ast.RawHTML, *ast.HTMLBlock:
		if rest := d.source[max(0, n.Pos()):]; !bytes.HasPrefix(rest, []byte(lineBreak)) {
			return ast.WalkStop, fmt.Errorf("%.40q is HTML, which readers would not see; put it in backquotes", rest)
		}
	}
	return ast.WalkContinue, nil
}

// section returns the current section.
func (d *document) section() *section { return &d.page.sections[len(d.page.sections)-1] }

// addSection gives a heading the anchor that it has on GitHub, so that the same links work in both places.
func (d *document) addSection(h *ast.Heading) {
	heading := d.textOf(h)
	base := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
	if h.PreviousSibling() != nil {
		base = d.place.anchor(base)
	}
	anchor := base
	for n := 1; d.page.hasAnchor(anchor); n++ {
		anchor = fmt.Sprintf("%s-%d", base, n)
	}
	d.starts = append(d.starts, h.Pos())
	h.SetAttribute("id", text.NewMultiLineValue(anchor, text.IdentityDecoder))
	d.page.sections = append(d.page.sections, section{anchor: anchor, heading: heading, level: h.Level})
}

// textOf returns a node's text without markup.
func (d *document) textOf(node ast.Node) string {
	switch n := node.(type) {
	case *ast.Text:
		if n.SoftLineBreak() {
			return n.Value.Value(d.source) + " "
		}
		return n.Value.Value(d.source)
	case *ast.CodeSpan:
		return n.Value.Value(d.source)
	case *ast.RawHTML:
		return " "
	}
	var all strings.Builder
	for child := range node.Children() {
		if _, isCell := child.(*tableast.TableCell); isCell && all.Len() > 0 {
			all.WriteString(" · ")
		}
		all.WriteString(d.textOf(child))
	}
	return all.String()
}

// relink converts a link between files into one between pages.
func (d *document) relink(destination text.SingleLineValue) text.SingleLineValue {
	written := destination.Value(d.source)
	if strings.Contains(written, ":") {
		return destination
	}
	relative, anchor, _ := strings.Cut(written, "#")
	file := d.file
	if relative != "" {
		file = path.Join(path.Dir(d.file), relative)
	}
	href := repository + withAnchor(file, anchor)
	shown := href
	if to, isPage := d.manual.places[file]; isPage {
		shown = withAnchor(to.topic, to.anchor(anchor))
		href = d.page.root() + Href(shown)
	} else if image, ok := strings.CutPrefix(file, "docs/"+imageFolder); ok {
		href = d.page.root() + imageFolder + image
	} else if content, err := fs.ReadFile(d.manual.files, file); err == nil {
		d.manual.examples[file] = content
		href = d.page.root() + exampleFolder + file
		shown = file
	}
	d.topics = append(d.topics, "]("+written+")", "]("+shown+")")
	return text.NewSingleLineValue(href, text.IdentityDecoder)
}

// root returns the relative address of the site's top folder.
func (p *Page) root() string { return strings.Repeat("../", strings.Count(p.Topic, "/")) }

// Href returns the address in the site of a topic, which may have an anchor.
func Href(target string) string {
	topic, anchor, _ := strings.Cut(target, "#")
	return withAnchor(topic+".html", anchor)
}

func withAnchor(target, anchor string) string { return strings.TrimSuffix(target+"#"+anchor, "#") }
