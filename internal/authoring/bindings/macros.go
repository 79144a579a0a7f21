package bindings

import (
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/config"
)

var (
	macro          = regexp.MustCompile(`%[A-Za-z][A-Za-z0-9_.]*%`)
	bracedMacro    = regexp.MustCompile(`\{*` + macro.String())
	bts2000        = regexp.MustCompile(`(?i)%datetime_bts2000%`)
	percentEncoded = regexp.MustCompile(`^%[0-9A-F]{2}`)
)

// template converts BizTalk macros in text to Fairlead placeholders.
func (e *entry) template(text string) string {
	e.variables(text)
	if strings.Contains(strings.ToLower(text), "%messageid%") && bts2000.MatchString(text) { // unique without the tenths
		e.warn("%datetime_bts2000% is the time of receipt instead of the time of sending, and its last digit is always 0")
		text = bts2000.ReplaceAllLiteralString(text, "{{now:20060102150405}}0")
	}
	return bracedMacro.ReplaceAllStringFunc(escaped(text), func(found string) string {
		start := strings.IndexByte(found, '%')
		braces, replacement := found[:start], e.placeholder(found[start:])
		if braces != "" && strings.HasPrefix(replacement, "{{") {
			// Templates have no escape for a brace, but a time layout copies it.
			braces = "{{now:" + braces + "}}"
			e.note("%s writes a literal brace before a placeholder", shortened(braces))
		}
		return braces + replacement
	})
}

// placeholder returns the replacement for a macro, and reports how its value differs.
func (e *entry) placeholder(found string) string {
	replacement, known := config.Placeholder(found)
	switch strings.ToLower(found) {
	case "%sourcefilename%":
		if e.namelessSource {
			e.warn(found + " becomes the message ID for messages that have no file name")
		}
		if e.getsParts {
			e.note("as in BizTalk, all documents from one file have the same %s; add {{fairlead.part}} if their names must differ", found)
		}
		return "{{filename}}" // the generated steps keep the received name
	case "%messageid%":
		e.warn("%MessageID% becomes Fairlead's message ID, which is not a GUID in braces")
	case "%datetime%", "%time%":
		e.warn(found + " keeps its format, but is the time of receipt instead of the time of sending")
	case "%datetime_bts2000%":
		e.lacks("%s changes its format from 199707121035234 to 19970712103523.400; check that the recipient accepts that", found)
	case "%datetime.tz%", "%time.tz%":
		e.lacks("%s changes from local time with an offset (103508+800) to UTC (023508Z); check that the recipient accepts that", found)
	case "%sourceparty%", "%sourcepartyid%":
		e.lacks("%s was replaced by the receive location's name, because Fairlead has no parties", found)
	case "%destinationparty%", "%destinationpartyid%", "%destinationpartyqualifier%", "%sourcepartyqualifier%":
		e.lacks("%s has no equivalent, because Fairlead has no parties; it was replaced by the port's name", found)
		return e.name
	}
	if known {
		return replacement
	}
	if percentEncoded.MatchString(found) {
		return found
	}
	replacement = "${env:" + strings.ReplaceAll(strings.Trim(found, "%"), ".", "_") + "}"
	e.lacks("%s is not a standard BizTalk macro and was replaced by %s; write the intended value or placeholder", shortened(found), shortened(replacement))
	return replacement
}

// fixed reports whether a name is the same for all messages.
func fixed(name string) bool { return !strings.Contains(name, "{{") && !strings.Contains(name, "${") }
