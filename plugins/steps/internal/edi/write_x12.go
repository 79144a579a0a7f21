package edi

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/segments"
)

// X12Standard describes X12 for conversions.
var X12Standard = &segments.Standard{
	Extension: ".edi", ContentType: X12.ContentType, ElementFormat: "%s%02d",
	// X12 has no escapes, so only a guideline can tell components from text with a colon.
	Type:       segments.Text,
	Levels:     X12.standardLevels([3]int{9, 1, 4}),
	Separators: segments.Separators{segments.Element: "*", segments.Component: ">", segments.Repetition: "^", segments.Terminator: "~"},
	Extensions: []string{"ISB", "ISE"},
	Binary:     binaryElements,
	HasSeveral: X12.hasSeveral,
	Read:       X12.convert,
	Prepare:    prepareX12,
}

// x12Declaration has no value, because ISA names no character set.
var x12Declaration = segments.Declaration{Standard: "x12"}

// Elements of ISA.
const (
	isaRepetition = 11
	isaVersion    = 12
	isaControl    = 13
	isaComponent  = 16
)

var (
	isaWidths   = []int{2, 10, 2, 10, 2, 15, 2, 15, 6, 4, 1, 5, 9, 1, 1}
	x12Controls = [3]controlRule{nineDigits, nineDigits, {regexp.MustCompile(`^.{0,9}$`), "9 characters"}}
	nineDigits  = controlRule{regexp.MustCompile(`^\d{1,9}$`), "9 digits"}

	errLineBreak = errors.New(`contains a line break, which receivers remove or reject; replace it in a transform step, as in gsub("[\r\n]+"; " ")`)
)

type controlRule struct {
	syntax *regexp.Regexp
	limit  string
}

func checkControls(m *segments.Message, rules [3]controlRule) error {
	for i, h := range m.Headers {
		if h == nil {
			continue
		}
		if control := h.Value(at(m.Standard.Levels[i].Control)); !rules[i].syntax.MatchString(control) {
			return fmt.Errorf("the control number %s is %.20q; use at most %s", m.Standard.ControlNames()[i], control, rules[i].limit)
		}
	}
	return nil
}

func at(element int) segments.Position { return segments.At(element) }

func prepareX12(m *segments.Message, now time.Time) (style segments.Style, _ error) {
	if err := m.Require(interchange, at(5), at(6), at(7), at(8), at(isaVersion), at(isaControl), at(15)); err != nil {
		return style, err
	}
	if !isTA1(m) {
		if err := cmp.Or(m.Require(group, at(1), at(8)), m.Require(message, at(1))); err != nil {
			return style, err
		}
		completeGS(m.Headers[group], m.Headers[interchange], now)
	}
	if err := checkControls(m, x12Controls); err != nil {
		return style, err
	}
	if err := completeISA(m, now); err != nil {
		return style, err
	}
	return segments.Style{Declaration: x12Declaration, Escape: refuseSeparators(m.Separators)}, nil
}

// isTA1 reports whether m is an interchange acknowledgment, which is outside any group.
func isTA1(m *segments.Message) bool {
	ungrouped := m.Headers[group] == nil && m.Headers[message] == nil
	return ungrouped && len(m.Body) == 1 && m.Body[0].Tag == "TA1"
}

func completeGS(gs, isa *segments.Segment, now time.Time) {
	gs.Default(at(2), strings.TrimSpace(isa.Value(at(6))))
	gs.Default(at(3), strings.TrimSpace(isa.Value(at(8))))
	gs.Default(at(4), now.Format(gsDateLayout(gs.Value(at(8)))))
	gs.Default(at(5), now.Format("1504"))
	gs.Default(at(6), cmp.Or(strings.TrimLeft(isa.Value(at(isaControl)), "0"), "0"))
	gs.Default(at(7), "X")
}

func gsDateLayout(version string) string {
	if version < "004" {
		return "060102"
	}
	return "20060102"
}

func completeISA(m *segments.Message, now time.Time) error {
	isa := m.Headers[interchange]
	isa.Default(at(1), "00")
	isa.Default(at(3), "00")
	isa.Default(at(9), now.Format("060102"))
	isa.Default(at(10), now.Format("1504"))
	isa.Default(at(14), "0")
	isa.Set(at(isaControl), fmt.Sprintf("%09s", isa.Value(at(isaControl))))
	version := isa.Value(at(isaVersion))
	if len(version) != len(x12Repeats) {
		return fmt.Errorf(`ISA12 is %.20q; use a string of five digits, such as "00401"`, version)
	}
	repeats := version >= x12Repeats && isa.Value(at(isaRepetition)) != "U"
	if !repeats {
		delete(m.Separators, segments.Repetition)
	}
	isa.Default(at(isaRepetition), cmp.Or(m.Separators[segments.Repetition], "U"))
	if err := padISA(isa); err != nil {
		return err
	}
	if repeats {
		if err := m.Declare(isa, isaRepetition, m.Separators[segments.Repetition]); err != nil {
			return err
		}
	}
	if err := m.Declare(isa, isaComponent, m.Separators[segments.Component]); err != nil {
		return err
	}
	if isa.Len() != isaComponent {
		return errors.New("ISA has 16 elements, without components or repetitions; remove the other values")
	}
	return nil
}

// padISA gives ISA its fixed width, on which receivers rely to find the separators.
func padISA(isa *segments.Segment) error {
	for i, width := range isaWidths {
		value := isa.Value(at(i + 1))
		length := utf8.RuneCountInString(value)
		isText := width >= 10 // the others are codes and times
		switch {
		case length != len(value) && i+1 != isaRepetition:
			return fmt.Errorf("ISA%02d has a character that is not ASCII; replace it", i+1)
		case length > width, length < width && !isText:
			return fmt.Errorf("ISA%02d has %d characters, but its width is %d; correct the value", i+1, length, width)
		}
		isa.Set(at(i+1), fmt.Sprintf("%-*s", width, value))
	}
	return nil
}

func refuseSeparators(all segments.Separators) func(string) (string, error) {
	names := all.Names()
	return func(value string) (string, error) {
		if strings.ContainsAny(value, "\r\n") {
			return "", errLineBreak
		}
		for _, name := range names {
			if !strings.Contains(value, all.Char(name)) {
				continue
			}
			remedy := "replace it in a transform step, or choose another character in separators"
			if name == segments.Component {
				remedy += "; if the element has components, give each its own key, or read it with the type components"
			}
			return "", fmt.Errorf("contains the %s separator %q, which X12 cannot escape; %s", name, all.Char(name), remedy)
		}
		return value, nil
	}
}
