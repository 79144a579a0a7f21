package jq

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

// pattern is a regular expression. jq finds an empty match directly after another match, which Go
// skips. The expression after finds it, starting one character earlier so that ^ and \b work.
type pattern struct {
	all, after *regexp.Regexp
	// unbounded lacks \b and \B, and is nil if the expression has neither.
	unbounded *regexp.Regexp
}

func (p *Program) pattern(source, flags string) pattern {
	for flag, mode := range map[string]string{"i": "(?i)", "m": "(?s)"} {
		if strings.Contains(flags, flag) {
			source = mode + source
		}
	}
	re, ok := p.patterns[source]
	if !ok {
		if p.patterns == nil || len(p.patterns) == 1000 {
			p.patterns = map[string]pattern{}
		}
		whole, unbounded := withUnicodeClasses(source)
		re.all, _ = regexp.Compile(whole)
		re.after, _ = regexp.Compile(`\A(?s:.)(?:` + whole + `)`)
		if unbounded != whole {
			re.unbounded, _ = regexp.Compile(unbounded)
		}
		p.patterns[source] = re
	}
	return re
}

// search returns the matches and the texts around them, or null if the arguments are invalid.
func (p *Program) search(v any, args []any) any {
	text, isText := v.(string)
	source, isSource := args[0].(string)
	flags, hasFlags := args[1].(string)
	re := p.pattern(source, flags)
	if !isText || !isSource || !hasFlags && args[1] != nil || strings.Trim(flags, "gim") != "" || re.all == nil {
		return nil
	}
	if err := checkBoundaries(re.unbounded, text); err != nil {
		return p.refuse(err)
	}
	limit := 1
	if strings.Contains(flags, "g") {
		limit = -1
	}
	var matches, gaps []any
	var done, characters int // in front of the next match
	add := func(at []int, base int) {
		describe := func(from, to int) map[string]any {
			if from < 0 {
				return map[string]any{"offset": -1, "length": 0, "string": nil}
			}
			found := text[base+from : base+to]
			return map[string]any{"offset": characters + utf8.RuneCountInString(text[done:base+from]), "length": utf8.RuneCountInString(found), "string": found}
		}
		captures := []any{}
		for i, name := range re.all.SubexpNames()[1:] {
			group := describe(at[2*i+2], at[2*i+3])
			if group["name"] = name; name == "" {
				group["name"] = nil
			}
			captures = append(captures, group)
		}
		match := describe(at[0], at[1])
		match["captures"] = captures
		matches, gaps = append(matches, match), append(gaps, text[done:base+at[0]])
		characters += utf8.RuneCountInString(text[done : base+at[1]])
		done = base + at[1]
	}
	all := re.all.FindAllStringSubmatchIndex(text, limit)
	for i, at := range all {
		add(at, 0)
		if limit == 1 || re.after == nil || at[0] == done || i+1 < len(all) && all[i+1][0] == done {
			continue
		}
		_, size := utf8.DecodeLastRuneInString(text[:done])
		if empty := re.after.FindStringSubmatchIndex(text[done-size:]); empty != nil && empty[1] == size {
			empty[0] = size
			add(empty, done-size)
		}
	}
	return []any{matches, append(gaps, text[done:])}
}
