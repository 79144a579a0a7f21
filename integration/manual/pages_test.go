package manual

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// root is the repository's root directory.
const root = "../.."

// A page is a Markdown file, split into fenced code blocks and other text.
type page struct {
	path   string // relative to root, with slashes
	text   string // the page, with the lines of its fenced blocks blanked
	blocks []block
}

// A block is a fenced code block.
type block struct {
	line     int    // line number of the opening fence
	language string // the word after the opening fence
	before   string // the line above the opening fence
	code     string
}

var codeSpan = regexp.MustCompile("``.+?``|`[^`]+`")

// sourceFiles returns the repository's files, without build output and test data.
func sourceFiles(t *testing.T) []string {
	t.Helper()
	var paths []string
	err := fs.WalkDir(os.DirFS(root), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := entry.Name()
		hidden := strings.HasPrefix(name, ".") && path != "." && path != ".ci" && path != ".github"
		if entry.IsDir() && (hidden || path == "bin" || path == "configs/cluster/run" || name == "testdata" || name == "node_modules") {
			return fs.SkipDir
		}
		if entry.Type().IsRegular() {
			paths = append(paths, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return paths
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(root, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func allPages(t *testing.T) []page {
	t.Helper()
	var pages []page
	for _, path := range sourceFiles(t) {
		if strings.HasSuffix(path, ".md") {
			pages = append(pages, readPage(t, path))
		}
	}
	return pages
}

func readPage(t *testing.T, path string) page {
	t.Helper()
	p := page{path: path}
	lines := strings.Split(readFile(t, path), "\n")
	var open *block
	var indent, previous string
	for i, line := range lines {
		prefix, language, isFence := strings.Cut(line, "```")
		isFence = isFence && strings.TrimSpace(prefix) == ""
		switch {
		case isFence && open == nil:
			open, indent = &block{line: i + 1, language: language, before: previous}, prefix
		case isFence:
			p.blocks, open = append(p.blocks, *open), nil
		case open != nil:
			open.code += strings.TrimPrefix(line, indent) + "\n"
		default:
			previous = line
			continue
		}
		lines[i], previous = "", ""
	}
	if open != nil {
		t.Fatalf("%s:%d: code block is not closed", path, open.line)
	}
	p.text = strings.Join(lines, "\n")
	return p
}

// lineAt returns the line number of an offset in text.
func lineAt(text string, offset int) int {
	return 1 + strings.Count(text[:offset], "\n")
}
