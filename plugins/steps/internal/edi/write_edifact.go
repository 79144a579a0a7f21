package edi

import (
	"cmp"
	"regexp"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/segments"
)

// EDIFACTStandard describes EDIFACT for conversions.
var EDIFACTStandard = &segments.Standard{
	Extension: ".edi", ContentType: EDIFACT.ContentType, ElementFormat: "%s%d",
	Type:   segments.Components,
	Levels: EDIFACT.standardLevels([3]int{}),
	Separators: segments.Separators{
		segments.Element: "+", segments.Component: ":", segments.Repetition: "*",
		segments.Escape: "?", segments.Decimal: ".", segments.Terminator: "'",
	},
	HasSeveral: EDIFACT.hasSeveral,
	Read:       EDIFACT.convert,
	Prepare:    prepareEDIFACT,
}

var edifactControl = controlRule{regexp.MustCompile(`^.{0,14}$`), "14 characters"}

func secondComponent(element int) segments.Position {
	return segments.Position{Element: element, Component: 1}
}

func prepareEDIFACT(m *segments.Message, now time.Time) (style segments.Style, _ error) {
	if err := cmp.Or(m.Require(interchange, at(1), secondComponent(1), at(2), at(3), at(5)), m.Require(message, at(2))); err != nil {
		return style, err
	}
	unb := m.Headers[interchange]
	all := m.Separators
	date := "20060102"
	if unb.Value(secondComponent(1)) < edifactRepeats {
		date = "060102"
		delete(all, segments.Repetition)
	}
	for _, h := range m.Headers[:message] { // UNB and UNG have these in the same places
		if h != nil {
			h.Default(at(4), now.Format(date))
			h.Default(secondComponent(4), now.Format("1504"))
			h.Default(at(5), unb.Value(at(5)))
		}
	}
	style.Declaration = edifactDeclaration(unb.Value(at(1)))
	style.Escape = releaseSeparators(all)
	style.Prefix = "UNA" + all[segments.Component] + all[segments.Element] + all[segments.Decimal] +
		all[segments.Escape] + cmp.Or(all[segments.Repetition], " ") + all[segments.Terminator]
	return style, checkControls(m, [3]controlRule{edifactControl, edifactControl, edifactControl})
}

func releaseSeparators(all segments.Separators) func(string) (string, error) {
	var pairs []string
	for name := range all {
		if name != segments.Decimal {
			pairs = append(pairs, all.Char(name), all[segments.Escape]+all.Char(name))
		}
	}
	replacer := strings.NewReplacer(pairs...)
	return func(value string) (string, error) {
		if strings.ContainsAny(value, "\r\n") {
			return "", errLineBreak
		}
		return replacer.Replace(value), nil
	}
}
