// Package timelayout formats the time for the {{now:LAYOUT}} placeholder.
//
// A layout that has an element of Go's reference time is a Go layout. Any other layout is read as a
// pattern of .NET and Java, such as yyyyMMdd. Text that is neither is copied unchanged, so that
// stored deployments keep running; validation reports it.
package timelayout

import (
	"regexp"
	"strings"
	"time"
)

// Layout is a parsed layout.
type Layout []element

type element struct {
	goLayout string
	// dropDot is set for fractional seconds, which Go formats only after a dot.
	dropDot bool
}

// goElements maps the pattern elements on which .NET and Java agree to Go's.
var goElements = map[string]string{
	"yyyy": "2006", "yy": "06", "MMMM": "January", "MMM": "Jan", "MM": "01", "dd": "02", "HH": "15", "mm": "04", "ss": "05",
}

var (
	token    = regexp.MustCompile(`(?s)y+|M+|d+|H+|m+|s+|f+|S+|'[TZ]'|.`)
	fraction = regexp.MustCompile(`^(f{1,9}|S{1,9})$`)
	// Other quoted text is not supported: checks of paths read a layout's separators as written.
	separator = regexp.MustCompile(`^[-_.,:/ TZ]$`)
)

// Parse parses a layout.
func Parse(text string) Layout {
	if l, ok := parsePattern(text); ok {
		return l
	}
	return Layout{{goLayout: text}}
}

// parsePattern parses a pattern of .NET and Java. No pattern contains an element of a Go layout.
// Months and minutes differ only in case, so each must be in a plausible position.
func parsePattern(text string) (l Layout, ok bool) {
	previous := "" // the last element that is not a separator
	for _, t := range token.FindAllString(text, -1) {
		misplaced := t == "mm" && previous != "HH" || t == "MM" && previous == "HH"
		switch {
		case separator.MatchString(t):
			l = append(l, element{goLayout: t})
			continue
		case previous != "" && (t == "'T'" || t == "'Z'"):
			l = append(l, element{goLayout: strings.Trim(t, "'")})
			continue
		case previous == "ss" && fraction.MatchString(t):
			l = append(l, element{goLayout: "." + strings.Repeat("0", len(t)), dropDot: true})
		case goElements[t] != "" && !misplaced:
			l = append(l, element{goLayout: goElements[t]})
		default:
			return nil, false
		}
		previous = t
	}
	return l, previous != ""
}

// Format returns the text for a time.
func (l Layout) Format(t time.Time) string {
	var b strings.Builder
	for _, e := range l {
		text := t.Format(e.goLayout)
		if e.dropDot {
			text = text[1:]
		}
		b.WriteString(text)
	}
	return b.String()
}
