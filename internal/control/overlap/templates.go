package overlap

import (
	"regexp"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/timelayout"
)

// Placeholders of sdk.Template.
const (
	idPlaceholder       = "fairlead.id"
	fileNamePlaceholder = "filename"
	timePrefix          = "now:"
)

// idPattern matches a message ID, which is a UUID.
var idPattern = strings.ReplaceAll("xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx", "x", "[0-9a-f]")

// expand converts a template to a path.Match pattern. value returns the pattern for a placeholder.
func expand(template string, value func(placeholder string) string) string {
	var pattern strings.Builder
	for {
		text, rest, found := strings.Cut(template, "{{")
		pattern.WriteString(escape(text))
		if !found {
			return pattern.String()
		}
		var placeholder string
		placeholder, template, _ = strings.Cut(rest, "}}")
		pattern.WriteString(value(strings.TrimSpace(placeholder)))
	}
}

var (
	digit = regexp.MustCompile(`[0-9]`)
	// timeWords matches the words that the layouts of package time produce for the reference time.
	timeWords = regexp.MustCompile(`January|Jan|Monday|Mon|PM|pm`)
)

// timePattern returns a pattern for the times in a layout.
func timePattern(layout string) string {
	reference := time.Date(2006, time.January, 2, 15, 4, 5, 0, time.UTC)
	pattern := digit.ReplaceAllString(escape(timelayout.Parse(layout).Format(reference)), "[0-9]")
	return timeWords.ReplaceAllString(pattern, "?*")
}
