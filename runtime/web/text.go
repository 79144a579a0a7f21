package web

import (
	"regexp"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/errtext"
)

var (
	firstWord = regexp.MustCompile(`^[a-z][a-z-]*[,:;]?( |$)`)
	// sinceUTC matches the times that nodes write. Other times in an error may be the message's data.
	sinceUTC = regexp.MustCompile(`since \d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ`)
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
		at, err := time.Parse("since "+time.RFC3339, found)
		if err != nil {
			return found
		}
		return "since " + clock(at, zone)
	})
}
