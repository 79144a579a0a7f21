package mail

import (
	"cmp"
	"fmt"
	"path"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/filename"
	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
)

const (
	nameMax = 255
	// attachmentMax leaves room for text that a send port's name template adds.
	attachmentMax = 180
)

// fileName sanitizes a name chosen by the sender, so that it is at most one path element. A path
// is reduced to its last element, and a slash in any other name becomes _.
func fileName(name string) string {
	name = parts.Text(name)
	slashed := strings.ReplaceAll(name, `\`, "/")
	if isPath(slashed) {
		slashed = path.Base(slashed)
	}
	name = strings.ReplaceAll(slashed, "/", "_")
	if strings.Trim(name, "._") == "" {
		return ""
	}
	return name
}

// isPath distinguishes paths that mail clients send, such as C:\orders\a.xml, from names that
// contain a slash.
func isPath(slashed string) bool {
	return strings.HasPrefix(slashed, "/") || strings.HasPrefix(slashed, "./") || strings.HasPrefix(slashed, "../") ||
		len(slashed) > 2 && slashed[1:3] == ":/"
}

// extensions maps media types to file extensions for unnamed parts.
var extensions = map[string]string{
	"text/plain": ".txt", "text/html": ".html", "text/xml": ".xml", "application/xml": ".xml", "text/csv": ".csv", "text/calendar": ".ics",
	"application/json": ".json", "application/pdf": ".pdf", "application/zip": ".zip", "application/edifact": ".edi", "application/edi-x12": ".x12",
	"message/rfc822": ".eml", "image/png": ".png", "image/jpeg": ".jpg", "image/gif": ".gif", "image/tiff": ".tif",
}

// namesToMatch returns the lowercase names under which part_names can select a part: its own, and
// that with the extension of its declared type. Mail clients declare any text as text/plain, and a
// spreadsheet as a ZIP or XML file, so only the type of a PDF outranks an extension.
func namesToMatch(p parts.Part) []string {
	name := filename.Fold(fileName(p.Name), true)
	extension := extensions[p.MediaType]
	isDocument := strings.HasPrefix(p.MediaType, "application/") || extension == ".xml" || extension == ".csv"
	lacksExtension := path.Ext(name) == "" && (p.Attached || name != "")
	undeclaredPDF := p.StartsAsPDF && (lacksExtension || p.MediaType == parts.UnknownType)
	if undeclaredPDF || p.MediaType == "application/x-pdf" {
		extension = ".pdf"
	}
	if extension == ".pdf" || isDocument && lacksExtension {
		return []string{name, strings.TrimSuffix(name, extension) + extension}
	}
	return []string{name}
}

// nameParts gives each part a file name that is non-empty, deterministic and unique within the
// email. The email's own parts are named first, so that unpacking does not rename them.
func nameParts(top *parts.Mail, all []*leaf) {
	taken := map[string]bool{}
	for _, l := range all {
		if l.mail == top {
			l.name = uniqueName(l, taken)
		}
	}
	for _, l := range all {
		if l.mail != top && l.dropped == "" {
			l.name = uniqueName(l, taken)
		}
	}
}

func uniqueName(l *leaf, taken map[string]bool) string {
	name := fileName(l.part().Name)
	if name == "" {
		name = "part-" + l.number + cmp.Or(extensions[l.part().MediaType], ".bin")
	}
	if name[0] == '.' {
		name = "_" + name[1:] // avoid hidden files, which are easily overlooked
	}
	unique := filename.Shorten(name, "", attachmentMax)
	for n := 2; taken[strings.ToLower(unique)]; n++ {
		unique = filename.Shorten(name, fmt.Sprintf("-%d", n), attachmentMax)
	}
	taken[strings.ToLower(unique)] = true
	return unique
}

// mailName returns the file name for an email that split delivers whole.
func mailName(subject string) string {
	name := plaintext.Cut(strings.TrimLeft(fileName(subject), "."), attachmentMax-len(".eml"))
	if name == "" {
		name = "mail"
	}
	return name + ".eml"
}
