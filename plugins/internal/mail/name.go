package mail

import (
	"fmt"
	"path"
	"strings"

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
	return cut(name, nameMax)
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

// attachmentNames returns a file name for each part. The names are non-empty, deterministic and
// unique within the email.
func attachmentNames(all []parts.Part) []string {
	names, taken := make([]string, len(all)), map[string]bool{}
	for i, p := range all {
		name := fileName(p.Name)
		if name == "" {
			ending := extensions[p.MediaType]
			if ending == "" {
				ending = ".bin"
			}
			name = fmt.Sprintf("part-%d%s", i+1, ending)
		}
		if name[0] == '.' {
			name = "_" + name[1:] // avoid hidden files, which are easily overlooked
		}
		ending := path.Ext(name)
		if len(ending) > 20 {
			ending = ""
		}
		stem := strings.TrimSuffix(name, ending)
		name = cut(stem, attachmentMax-len(ending)) + ending
		for n := 2; taken[strings.ToLower(name)]; n++ {
			mark := fmt.Sprintf("-%d", n)
			name = cut(stem, attachmentMax-len(ending)-len(mark)) + mark + ending
		}
		taken[strings.ToLower(name)] = true
		names[i] = name
	}
	return names
}

// mailName returns the file name for an email that split delivers whole.
func mailName(subject string) string {
	name := cut(strings.TrimLeft(fileName(subject), "."), attachmentMax-len(".eml"))
	if name == "" {
		name = "mail"
	}
	return name + ".eml"
}
