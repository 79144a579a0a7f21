package manual

import (
	"errors"
	"io/fs"
	"net/http/httptest"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func load(t *testing.T) *Manual {
	t.Helper()
	m, err := Load()
	if err != nil {
		t.Fatal(err)
	}
	return m
}

var address = regexp.MustCompile(`(?:href|src)="([^"]*)"`)

func TestEveryLinkOfTheSiteLeadsSomewhere(t *testing.T) {
	m, dir := load(t), t.TempDir()
	if err := m.WriteSite(dir); err != nil {
		t.Fatal(err)
	}
	site := os.DirFS(dir)
	read := func(name string) string {
		content, _ := fs.ReadFile(site, name)
		return string(content)
	}
	for _, page := range m.Pages() {
		from := Href(page.Topic)
		for _, match := range address.FindAllStringSubmatch(read(from), -1) {
			if file, ok := strings.CutPrefix(match[1], repository); ok && strings.HasPrefix(file, "docs/") && path.Ext(file) == "" {
				t.Errorf("%s links to the folder %s, which the manual cannot show", from, file)
			}
			if file, ok := strings.CutPrefix(match[1], repository); ok && strings.HasPrefix(file, "configs/") && path.Ext(file) != "" {
				t.Errorf("%s links to the example %s, which the program does not carry", from, file)
			}
			if strings.Contains(match[1], ":") {
				continue
			}
			relative, anchor, _ := strings.Cut(match[1], "#")
			to := from
			if relative != "" {
				to = path.Join(path.Dir(from), relative)
			}
			if content := read(to); content == "" || anchor != "" && !strings.Contains(content, ` id="`+anchor+`"`) {
				t.Errorf("%s has the broken link %s", from, match[1])
			}
		}
	}
}

func TestAnAdapterHasOnePage(t *testing.T) {
	m := load(t)
	for _, name := range []string{"imap", "IMAP", "adapters/imap#limits", "plugins/imap/README.md", "docs/reference/adapters/imap.md"} {
		if pages := m.Find(name); len(pages) != 1 || pages[0].Topic != "adapters/imap" {
			t.Fatalf("%s finds %d pages", name, len(pages))
		}
	}
	text := m.Find("imap")[0].Markdown("")
	for _, want := range []string{"\n## Shared mailboxes", "\n### Receive location", "| `search_days` |", "](adapters/imap#properties)", "](adapters/pop3#context)"} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}

func TestASectionIncludesOnlyItsSubsections(t *testing.T) {
	text := load(t).Find("troubleshooting")[0].Markdown("nothing-arrives")
	if !strings.HasPrefix(text, "## Nothing arrives\n") || !strings.Contains(text, "\n### ") || strings.Contains(text, "\n## ") {
		t.Errorf("the section is %q", text)
	}
}

func TestPagesThatReadersWouldMisreadAreRefused(t *testing.T) {
	for want, files := range map[string]fstest.MapFS{
		"must be the title": {"a.md": {Data: []byte("Text\n")}},
		"is HTML":           {"a.md": {Data: []byte("# A\n\nUse <name> here.\n")}},
		"has the topic a":   {"a.md": {Data: []byte("# A\n")}, "A.md": {Data: []byte("# A\n")}},
	} {
		if _, err := parse(files); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestSearchAnswersCommonQuestions(t *testing.T) {
	m := load(t)
	for question, topic := range map[string]string{
		"log in to SFTP with a private key":    "recipes/sftp-to-queue",
		"run an XSLT stylesheet":               "steps/xslt",
		"send alerts by email":                 "how-to/notifications",
		"How do I change the retries?":         "how-to/retries",
		"where do I store passwords":           "how-to/secrets",
		"install as a Windows service":         "how-to/windows",
		"can I get duplicate messages":         "guarantees",
		"where do I put passwords":             "how-to/secrets",
		"how do I back up everything":          "how-to/backup",
		"make a backup":                        "how-to/backup",
		"fixed width file":                     "steps/flat-files",
		"route by a field in the XML":          "how-to/routing",
		"what is the maximum file size":        "reference/limits",
		"read an Office 365 mailbox":           "recipes/microsoft-365-mail",
		"pick up files from sftp":              "recipes/sftp-to-folder",
		"quick start":                          "tutorial",
		"add another server":                   "how-to/cluster",
		"service window on a receive location": "how-to/schedules",
		"kafak":                                "adapters/queue",
		"pasword":                              "how-to/secrets",
		"--all":                                "how-to/messages",
		"where are the logs":                   "how-to/monitoring",
		"what is a host instance from BizTalk": "glossary",
	} {
		var found []string
		for _, r := range m.Search(question)[:3] {
			found = append(found, m.Find(r.Target)[0].Topic)
		}
		if !slices.Contains(found, topic) {
			t.Errorf("%q finds %v, want %s", question, found, topic)
		}
	}
}

// Replacing a message discards the original, so a search for resuming must not lead there.
func TestSearchForResumingOpensItsSection(t *testing.T) {
	if got := load(t).Search("resume suspended message")[0].Target; got != "how-to/messages#resume" {
		t.Errorf("the first result is %s", got)
	}
}

func TestKeywordsBelongToSections(t *testing.T) {
	m := load(t)
	for target := range readKeywords() {
		if !m.Has(target) {
			t.Errorf("keywords.txt names %s, which the manual lacks", target)
		}
	}
}

func TestAQueryStaysText(t *testing.T) {
	w := httptest.NewRecorder()
	err := load(t).Serve(w, httptest.NewRequest("GET", `/?q=%22><script>retries`, nil), searchFile)
	if page := w.Body.String(); err != nil || strings.Contains(page, "<script>") || !strings.Contains(page, "how-to/retries.html") {
		t.Errorf("got %v:\n%s", err, page)
	}
}

func TestOnlyTheSitesFilesAreServed(t *testing.T) {
	for _, name := range []string{"missing.html", "files/go.mod", "files/", "images/missing.png", "images/../README.md", "images/"} {
		w := httptest.NewRecorder()
		if err := load(t).Serve(w, httptest.NewRequest("GET", "/", nil), name); !errors.Is(err, fs.ErrNotExist) || w.Body.Len() > 0 {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
