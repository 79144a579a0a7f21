package convert

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/edi"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/hl7file"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/segments"
)

// EDISettings apply to X12, EDIFACT and HL7.
type EDISettings struct {
	Loops          []string          `json:"loops,omitempty" jsonschema_description:"From X12, EDIFACT or HL7: the segments that start loops, such as N1, PO1 and the nested PO1/N1. If it is set, even to an empty list, JSON has segments under their tags. Default: one list of segments."`
	SegmentOrder   []string          `json:"segment_order,omitempty" jsonschema_description:"To X12, EDIFACT or HL7: the order of segments, such as BEG, N1, PO1, the nested PO1/PID, and CTT. An unlisted segment beside listed ones fails the message. Default: the order of the input."`
	Separators     map[string]string `json:"separators,omitempty" jsonschema_description:"To X12, EDIFACT or HL7: characters for element, component, subcomponent, repetition, escape, truncation, decimal and segment, which may end with a line break. Default: the message's separators, or the usual ones."`
	ControlNumbers map[string]string `json:"control_numbers,omitempty" jsonschema_description:"To X12, EDIFACT or HL7: the properties that hold control numbers, by element, such as ISA13, GS06, UNB5 or MSH_10. They replace the message's own."`

	AcceptWrongTrailers bool `json:"accept_wrong_trailers,omitempty" jsonschema_description:"From X12, EDIFACT or HL7: accept wrong counts and control numbers in trailers, with a warning. A missing trailer still fails."`
}

var standards = map[string]*segments.Standard{"x12": edi.X12Standard, "edifact": edi.EDIFACTStandard, "hl7": hl7file.Standard}

// standard returns nil unless the step reads or writes X12, EDIFACT or HL7.
func (s settings) standard() *segments.Standard { return cmp.Or(standards[s.From], standards[s.To]) }

func (s settings) segmentShape() segments.Shape {
	return segments.Shape{Loops: s.Loops, Arrays: s.Arrays, Types: s.Types, KeepRepeats: s.OtherRepeats != "fail"}
}

func (s settings) checkEDI(p *problems) {
	standard := s.standard()
	if standard == nil {
		const scope = "applies only to X12, EDIFACT and HL7"
		p.addIf(s.Loops != nil, "loops", scope)
		p.addIf(s.SegmentOrder != nil, "segment_order", scope)
		p.addIf(s.Separators != nil, "separators", scope)
		p.addIf(s.ControlNumbers != nil, "control_numbers", scope)
		p.addIf(s.AcceptWrongTrailers, "accept_wrong_trailers", scope)
		return
	}
	p.addIf(!s.uses("json") && !s.uses("xml"), "to", "X12, EDIFACT and HL7 convert only to and from JSON or XML")
	p.addIf(s.OnEmpty == "keep", "on_empty", "must be fail or drop for X12, EDIFACT and HL7")
	for _, name := range s.changed() {
		p.addIf(!slices.Contains(s.ediSettingNames(), name), name, "does not apply from "+s.From+" to "+s.To+"; remove it")
	}
	*p = append(*p, s.segmentShape().Check(standard), segments.Order(s.SegmentOrder).Check(standard))
	_, err := standard.ParseSeparators(s.Separators)
	p.add("separators", err)
	controls := standard.ControlNames()
	for _, name := range slices.Sorted(maps.Keys(s.ControlNumbers)) {
		property := s.ControlNumbers[name]
		p.addIf(!slices.Contains(controls, name), "control_numbers."+name, "must be one of "+strings.Join(controls, ", "))
		p.addIf(property == "" || strings.Contains(property, "{{"), "control_numbers."+name, "must be the name of a property, without braces")
	}
}

// ediSettingNames lists the settings that apply.
func (s settings) ediSettingNames() []string {
	names := []string{"from", "to", "encoding", "on_empty", "keep_name", "varying_shapes", "skip_delimiter_spaces"}
	if standards[s.To] != nil {
		return append(names, "segment_order", "separators", "control_numbers", "output_encoding")
	}
	names = append(names, "loops", "arrays", "types", "other_repeats", "accept_wrong_trailers")
	if s.To == "json" {
		return append(names, "json_style")
	}
	return append(names, "root", "namespace")
}

// changed lists the settings that differ from their defaults.
func (s settings) changed() (names []string) {
	defaults := settings{DecimalSeparator: "point", LineEndings: "lf"}
	if s.HasHeader() {
		s.Header = nil
	}
	unchanged := defaults.byName()
	for name, value := range s.byName() {
		if !slices.Equal(value, unchanged[name]) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func (s settings) byName() (values map[string]json.RawMessage) {
	b, _ := json.Marshal(s) // s was decoded from JSON
	_ = json.Unmarshal(b, &values)
	return values
}
