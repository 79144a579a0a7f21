package flatfile

import (
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/fixedfile"
)

// fileSpec is a layout file as written.
type fileSpec struct {
	Root             spec   `yaml:",inline"`
	Dialect          string `yaml:"dialect"`
	Truncate         bool   `yaml:"truncate"`
	WidthUnit        string `yaml:"width_unit"`
	DecimalSeparator string `yaml:"decimal_separator"`
	OmitEmpty        bool   `yaml:"omit_empty"`
	Qualified        bool   `yaml:"qualified"`
	Block            struct {
		Records int    `yaml:"records"`
		Filler  string `yaml:"filler"`
	} `yaml:"block"`
}

// spec is one entry of a layout: a record, a group, a choice or a field.
type spec struct {
	Fields  []spec `yaml:"fields"`
	Records []spec `yaml:"records"`
	Choice  []spec `yaml:"choice"`

	Occurs    string `yaml:"occurs"`
	XML       string `yaml:"xml"`
	XMLName   string `yaml:"xml_name"`
	Namespace string `yaml:"namespace"`
	Quote     string `yaml:"quote"`
	Escape    string `yaml:"escape"`

	fixedfile.Field `yaml:",inline"`
	recordSpec      `yaml:",inline"`
	valueSpec       `yaml:",inline"`

	// plainPadding is set if zero is a pad character like any other.
	plainPadding bool
}

type recordSpec struct {
	Tag             string `yaml:"tag"`
	TagOffset       *int   `yaml:"tag_offset"`
	Delimiter       string `yaml:"delimiter"`
	Order           string `yaml:"order"`
	RepeatDelimiter string `yaml:"repeat_delimiter"`
	TrimDelimiters  bool   `yaml:"trim_delimiters"`
	PadShortLines   bool   `yaml:"pad_short_lines"`
}

type valueSpec struct {
	MinWidth    int        `yaml:"min_width"`
	AlwaysQuote bool       `yaml:"always_quote"`
	Unsigned    bool       `yaml:"unsigned"`
	NotBlank    bool       `yaml:"not_blank"`
	Format      string     `yaml:"format"`
	Values      []string   `yaml:"values"`
	Default     *string    `yaml:"default"`
	Control     *totalSpec `yaml:"control"`
}

const unbounded = math.MaxInt

// bounds parses occurs, such as 2, 0..1 or 1..*.
func (s *spec) bounds() (low, high int, ok bool) {
	if s.Occurs == "" {
		return 1, 1, true
	}
	from, to, isRange := strings.Cut(s.Occurs, "..")
	low, err := strconv.Atoi(from)
	if high = low; to == "*" {
		high = unbounded
	} else if isRange {
		high, _ = strconv.Atoi(to)
	}
	return low, high, err == nil && low >= 0 && high >= max(low, 1)
}

func (s *spec) contents() (kind, []spec) {
	switch {
	case s.Fields != nil:
		return record, s.Fields
	case s.Records != nil:
		return group, s.Records
	case s.Choice != nil:
		return choice, s.Choice
	}
	return field, nil
}

// reporter records a problem with a key if the rule is broken.
type reporter = func(broken bool, key, problem string)

func checkEnum(report reporter, key, value string, allowed ...string) {
	report(value != "" && !slices.Contains(allowed, value), key, "must be one of "+strings.Join(allowed, ", "))
}

// check applies the rules that do not depend on other entries.
func (s *spec) check(report reporter) {
	k, children := s.contents()
	_, high, ok := s.bounds()
	report(!ok, "occurs", "must be a number or a range, such as 2, 0..1 or 1..*")
	report(high > 1 && s.Name == "", "name", "is required for an entry that repeats")
	report(strings.Contains(s.Name, "."), "name", "cannot contain a dot; use xml_name for such an element")
	report(len(children) != len(s.Fields)+len(s.Records)+len(s.Choice), "fields, records and choice", "cannot be combined; nest them")
	report(k != field && len(children) == 0 && s.Tag == "", "the list", "is empty")
	report(k != record && s.recordSpec != recordSpec{}, "tags, delimiters and pad_short_lines", "apply only to an entry with fields")
	report(utf8.RuneCountInString(s.Quote) > 1 || utf8.RuneCountInString(s.Escape) > 1, "quote and escape", "must be one character each")
	if k == field {
		s.checkField(report)
		return
	}
	report(s.Field != fixedfile.Field{Name: s.Name} || !reflect.ValueOf(s.valueSpec).IsZero(), "type, width and other keys for values", "apply only to a field")
	checkEnum(report, "xml", s.XML, "element", "inline")
	checkEnum(report, "order", s.Order, prefix, infix, postfix)
	report(s.Delimiter == "" && (s.Order != "" || s.RepeatDelimiter != "" || s.TrimDelimiters), "delimiter", "is required with order, repeat_delimiter and trim_delimiters")
	report(s.TagOffset != nil && (s.Tag == "" || s.Delimiter != "" || *s.TagOffset < 0), "tag_offset", "must be 0 or more, in a positional record with a tag")
}

func (s *spec) checkField(report reporter) {
	f := s.Field
	if s.plainPadding && f.Pad == "0" {
		f.Pad = ""
	}
	f.Check(report)
	checkEnum(report, "xml", s.XML, "element", "attribute")
	checkEnum(report, "align", s.Align, "left", "right")
	checkEnum(report, "type", s.Type, "string", "number", "integer", "boolean", "date", "time", "datetime")
	report(min(s.Width, s.MinWidth) < 0 || max(s.Width, s.MinWidth) > fixedfile.MaxLength, "width", "must be from 1 to "+strconv.Itoa(fixedfile.MaxLength))
	report(s.Width > 0 && (s.MinWidth > 0 || s.AlwaysQuote), "width", "cannot be combined with min_width or always_quote")
	report(s.Decimals < 0 || s.Decimals > 30, "decimals", "must be from 0 to 30")
	report((s.Format != "") != s.IsTime(), "format", "is required for the types date, time and datetime, and applies only to them")
}
