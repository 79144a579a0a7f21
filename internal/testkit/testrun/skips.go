package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
)

// skipRules are the skips that CI accepts. Each matches the start of a line of skipped.txt.
type skipRules []*regexp.Regexp

func readSkipRules(file string) (skipRules, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var rules skipRules
	explained := false
	for i, line := range strings.Split(string(text), "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			explained = line != ""
			continue
		}
		if !explained {
			return nil, fmt.Errorf("%s:%d: add a comment above this rule that says why the test cannot run", file, i+1)
		}
		rule, err := regexp.Compile("^(?:" + line + ")")
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, i+1, err)
		}
		rules = append(rules, rule)
	}
	return rules, nil
}

func (rules skipRules) match(t test, reason string) bool {
	return slices.ContainsFunc(rules, func(rule *regexp.Regexp) bool { return rule.MatchString(skipLine(t, reason)) })
}

func skipLine(t test, reason string) string { return t.String() + ": " + reason }
