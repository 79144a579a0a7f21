// Package formats holds the rules that steps share for reading formats: which settings apply, how
// they combine with the format from an earlier step, and which content may be left out.
package formats

import (
	"errors"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/csvfile"
	"github.com/fairlead-io/fairlead/sdk"
)

// Rule restricts a setting to some formats.
type Rule struct {
	Setting string
	// Used reports whether the setting differs from its default.
	Used    bool
	Formats []string
}

// Only returns the rule that a setting applies only to the given formats.
func Only(setting string, used bool, formats ...string) Rule { return Rule{setting, used, formats} }

// Check returns an error if format is not one of known, or for each setting that it would ignore.
// It includes the CSV settings.
func Check(format string, known []string, csv csvfile.Settings, rules ...Rule) error {
	if !slices.Contains(known, format) {
		return &sdk.PropertyError{Property: "format", Problem: "must be one of " + strings.Join(known, ", ")}
	}
	problems := []error{csv.Validate()}
	for _, r := range slices.Concat(rules, []Rule{
		Only("delimiter", csv.Delimiter != "", "csv"),
		Only("header", !csv.HasHeader(), "csv", "lines"),
		Only("loose_quotes", csv.LooseQuotes, "csv"),
		Only("literal_quotes", csv.LiteralQuotes, "csv"),
		Only("skip_lines", csv.SkipLines != 0, "csv", "lines"),
		Only("encoding", csv.Encoding != "", "xml", "json", "csv", "lines", "flat", "x12", "edifact", "hl7"),
	}) {
		if r.Used && !slices.Contains(r.Formats, format) {
			problems = append(problems, &sdk.PropertyError{Property: r.Setting, Problem: "does not apply to format " + format + "; remove it"})
		}
	}
	return errors.Join(problems...)
}

// Charset returns the character set for the encoding setting, or nil if it is not set.
func Charset(encoding string) (*text.Charset, error) {
	if encoding == "" {
		return nil, nil
	}
	return text.Lookup(encoding)
}
