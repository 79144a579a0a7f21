package web

import (
	"html/template"
	"regexp"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/errtext"
)

var (
	firstWord = regexp.MustCompile(`^[a-z][a-z-]*[,:;]?( |$)`)
	// sinceUTC matches the times that nodes write. Other times in an error may be the message's data.
	sinceUTC = regexp.MustCompile(`(since|by an operator at|lease expired at|no quorum for \S+ from) (\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ)`)
	// quotedCommand also matches a setting. It leaves other backticks alone, such as those in an SQL error.
	quotedCommand = regexp.MustCompile("`(fairlead [^`]+|[a-z_.]+: [^`]+)`")
)

// capitalize starts a sentence. It leaves a URL or a file name unchanged.
func capitalize(text string) string {
	if !firstWord.MatchString(text) {
		return text
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

// readable prepares an error, alert or event for display.
func readable(text string, zone *time.Location) string {
	text = errtext.Readable(text)
	return sinceUTC.ReplaceAllStringFunc(text, func(found string) string {
		parts := sinceUTC.FindStringSubmatch(found)
		at, err := time.Parse(time.RFC3339, parts[2])
		if err != nil {
			return found
		}
		return parts[1] + " " + clock(at, zone)
	})
}

// prose escapes a text, and shows the commands in it as code.
func prose(text string) template.HTML {
	return template.HTML(quotedCommand.ReplaceAllString(template.HTMLEscapeString(text), "<code>$1</code>"))
}
