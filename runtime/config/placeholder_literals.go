package config

import (
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/timelayout"
	"github.com/fairlead-io/fairlead/sdk"
)

var (
	nowPlaceholder = regexp.MustCompile(`\{\{\s*now:(.+?)\s*\}\}`)
	// braced also matches the start of a placeholder or reference, to tell them from single braces.
	braced = regexp.MustCompile(`[${]*\{([^{}]+)\}`)
)

// literalPlaceholders reports text that looks like a placeholder, but would be copied unchanged.
func (e *endpointCheck) literalPlaceholders(root map[string]any, values map[string]any, p keyPath) {
	eachText(root, root, values, p, func(s map[string]any, text string, at keyPath) {
		if e.isSuspect(at) {
			return
		}
		for _, found := range nowPlaceholder.FindAllStringSubmatch(text, -1) {
			e.timeLayout(at, found[1], takesPlaceholders(s))
		}
		if takesPlaceholders(s) {
			e.singleBraces(at, text, exampleOf(s))
		}
	})
}

// timeLayout checks the layout of a {{now:...}}. A property that is not declared as a template only
// gets warnings, because its adapter may have its own syntax.
func (e *endpointCheck) timeLayout(at keyPath, layout string, declared bool) {
	isEscape := strings.Trim(layout, "{") == "" // the only way to put a brace before a placeholder
	if isEscape || strings.Contains(layout, "${") {
		return
	}
	report := e.warnf
	if declared {
		report = e.errorf
	}
	if !timelayout.HasTime(layout) {
		remedy := "use a layout such as {{now:yyyyMMdd-HHmmss}} or {{now:20060102-150405}}, and put other text outside the braces"
		if pattern, ok := timelayout.Suggest(layout); ok {
			remedy = "use {{now:" + pattern + "}}"
		}
		report(at, remedy, "{{now:%s}} is not a valid date or time layout", layout)
		return
	}
	if stray := timelayout.StrayNumbers(layout); len(stray) > 0 {
		e.warnf(at, "use a layout such as {{now:yyyy-MM-dd}} or {{now:2006-01-02}}, and put other text outside the braces",
			"{{now:%s}} is read as a Go layout, in which %s is not a date or time", layout, stray[0])
	}
	ignored := timelayout.Ignored(layout)
	if len(ignored) == 0 {
		return
	}
	if len(strings.Join(ignored, "")) < len("yyyy") {
		report = e.warnf // a short word may be an abbreviation
	}
	report(at, "use either yyyyMMdd-HHmmss or 20060102-150405 notation, and put other text outside the braces",
		"{{now:%s}} is read as a Go layout, so %s would be used literally", layout, strings.Join(ignored, " and "))
}

// singleBraces warns about {filename} and the like. It is not an error, because a name may contain
// braces.
func (e *endpointCheck) singleBraces(at keyPath, text, example string) {
	for _, found := range braced.FindAllStringSubmatch(text, -1) {
		if found[0] != "{"+found[1]+"}" {
			continue
		}
		doubled := "{" + found[0] + "}"
		t, err := sdk.ParseTemplate(doubled)
		if err == nil && len(t.Foreign()) == 0 || strings.Contains(example, doubled) {
			e.warnf(at, "use "+doubled, "%s has single braces and would be used literally", found[0])
		}
	}
}
