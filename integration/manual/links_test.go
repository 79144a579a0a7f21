package manual

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	inlineLink     = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading        = regexp.MustCompile(`(?m)^#+ +(.+)$`)
	explicitAnchor = regexp.MustCompile(`<a (?:id|name)="([^"]+)"`)
	notInAnchor    = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
	docsPath       = regexp.MustCompile(`\bdocs/[\w/-]+\.md(?:#[\w-]+)?`)
)

// A link is a relative link, resolved to a path from the repository's root.
type link struct {
	line         int
	path, anchor string
}

func (p page) links() []link {
	text := codeSpan.ReplaceAllStringFunc(p.text, func(span string) string {
		return strings.Repeat("\n", strings.Count(span, "\n"))
	})
	var links []link
	for _, match := range inlineLink.FindAllStringSubmatchIndex(text, -1) {
		target, anchor, _ := strings.Cut(text[match[2]:match[3]], "#")
		if strings.Contains(target, ":") {
			continue
		}
		l := link{line: lineAt(text, match[0]), path: p.path, anchor: anchor}
		if target != "" {
			l.path = path.Join(path.Dir(p.path), target)
		}
		links = append(links, l)
	}
	return links
}

// anchors returns the page's anchors, derived from its headings the way GitHub does it.
func (p page) anchors() map[string]bool {
	anchors := map[string]bool{}
	for _, match := range heading.FindAllStringSubmatch(p.text, -1) {
		title := strings.ToLower(inlineLink.ReplaceAllString(match[1], ""))
		base := strings.ReplaceAll(notInAnchor.ReplaceAllString(title, ""), " ", "-")
		anchor := base
		for n := 1; anchors[anchor]; n++ {
			anchor = fmt.Sprintf("%s-%d", base, n)
		}
		anchors[anchor] = true
	}
	for _, match := range explicitAnchor.FindAllStringSubmatch(p.text, -1) {
		anchors[match[1]] = true
	}
	return anchors
}

func checkLink(t *testing.T, from string, l link) {
	t.Helper()
	if _, err := os.Stat(filepath.Join(root, l.path)); err != nil {
		t.Errorf("%s:%d: %s does not exist", from, l.line, l.path)
	} else if l.anchor != "" && strings.HasSuffix(l.path, ".md") && !readPage(t, l.path).anchors()[l.anchor] {
		t.Errorf("%s:%d: %s has no anchor #%s", from, l.line, l.path, l.anchor)
	}
}

func TestRelativeLinksResolve(t *testing.T) {
	t.Parallel()
	for _, p := range allPages(t) {
		for _, l := range p.links() {
			checkLink(t, p.path, l)
		}
	}
}

// Messages, comments, sample configurations and packaging refer to pages by path.
func TestDocsPathsInSourceExist(t *testing.T) {
	t.Parallel()
	for _, file := range sourceFiles(t) {
		text := readFile(t, file)
		for _, match := range docsPath.FindAllStringIndex(text, -1) {
			target, anchor, _ := strings.Cut(text[match[0]:match[1]], "#")
			if strings.HasSuffix(text[:match[0]], "/steps/") {
				target = "plugins/steps/" + target
			}
			checkLink(t, file, link{line: lineAt(text, match[0]), path: target, anchor: anchor})
		}
	}
}

// The README must link to every page under docs: directly, or through a README.md in docs that it
// links to. An adapter's reference is part of its guide.
func TestIndexListsEveryPage(t *testing.T) {
	t.Parallel()
	listed := map[string]bool{}
	for _, l := range readPage(t, "README.md").links() {
		listed[l.path] = true
		if strings.HasPrefix(l.path, "docs/") && path.Base(l.path) == "README.md" {
			for _, nested := range readPage(t, l.path).links() {
				listed[nested.path] = true
			}
		}
	}
	for _, p := range allPages(t) {
		if strings.HasPrefix(p.path, "docs/") && !listed[p.path] && path.Dir(p.path) != "docs/reference/adapters" {
			t.Errorf("the README's index does not list %s", p.path)
		}
	}
}
