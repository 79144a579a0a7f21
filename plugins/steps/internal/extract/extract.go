// Package extract provides the step that copies values from a message's content to its properties.
package extract

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/csvfile"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/edi"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/hl7file"
	"github.com/fairlead-io/fairlead/sdk"
)

type settings struct {
	Format     string            `json:"format" jsonschema:"required,enum=xml,enum=json,enum=csv,enum=x12,enum=edifact,enum=hl7" jsonschema_description:"Format of the message."`
	Properties map[string]string `json:"properties,omitempty" jsonschema_description:"Values to extract, by name. Each sets the property custom.NAME. A value is an XPath, a JSON path, a CSV column's name or number, an EDI element such as BEG03, or an HL7 field such as PID-3.1."`
	Required   []string          `json:"required,omitempty" jsonschema_description:"Names under properties whose value must be present and not empty. Other missing values leave their property unset."`
	Namespaces map[string]string `json:"namespaces,omitempty" jsonschema_description:"For XML: namespace URIs, by the prefix that the XPaths use."`
	HeadOnly   bool              `json:"head_only,omitempty" jsonschema_description:"For XML: evaluate XPaths on the first 1 MiB only, to read the header of a document of any size. For CSV, X12 and EDIFACT: use the first record or message, even if others have different values."`
	csvfile.Settings
}

// Step returns the extract step.
func Step() sdk.StepType {
	return sdk.NewStep(sdk.StepInfo{
		Name:    "extract",
		Summary: "Sets properties from XML, JSON, CSV, X12, EDIFACT or HL7 content, for routes and file names.",
		Context: slices.Concat([]string{"custom.", "xml.message_type"}, edi.X12.PropertyNames(), edi.EDIFACT.PropertyNames(), hl7file.PropertyNames()),
		Pure:    true,
	}, func(_ context.Context, s settings, _ sdk.StepEnv) (sdk.Step, error) { return newStep(s) })
}

// Validate checks the settings and compiles the expressions.
func (s settings) Validate() error {
	err := formats.Check(s.Format, []string{"xml", "json", "csv", "x12", "edifact", "hl7"}, s.Settings,
		formats.Only("namespaces", len(s.Namespaces) > 0, "xml"), formats.Only("head_only", s.HeadOnly, "xml", "csv", "x12", "edifact"))
	if err == nil {
		_, err = newStep(s)
	}
	return errors.Join(err, s.validateNames())
}

var validName = regexp.MustCompile(`^[A-Za-z0-9_]+$`)

func (s settings) validateNames() error {
	var problems []error
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		switch {
		case !validName.MatchString(name):
			problems = append(problems, problem(name, errors.New("must be named with letters, digits and underscores only; the step adds the prefix custom")))
		case name == "name" || name == "size" || name == "modified":
			problems = append(problems, problem(name, fmt.Errorf("is reserved for the item's own name, size and time; use a name such as order_%s", name)))
		case s.Properties[name] == "":
			problems = append(problems, problem(name, errors.New("is empty; specify the value to extract")))
		}
	}
	for _, name := range s.Required {
		if _, ok := s.Properties[name]; !ok {
			problems = append(problems, sdk.PropertyErrorf("required", "%q is not listed under properties", name))
		}
	}
	if len(s.Properties) == 0 && (s.Format == "json" || s.Format == "csv") {
		problems = append(problems, &sdk.PropertyError{Property: "properties", Problem: "is required for format " + s.Format})
	}
	return errors.Join(problems...)
}

func problem(name string, err error) error {
	return &sdk.PropertyError{Property: "properties." + name, Problem: err.Error()}
}

// field is one entry of the properties setting.
type field struct {
	property, expression string
	required             bool
}

// value is what a message has for a field.
type value struct {
	text  string
	found bool
}

// reader fills in one value for each field. It sets its format's standard properties itself.
type reader func(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput, values []value) error

type step struct {
	settings
	names  []string
	fields []field
	read   reader
}

func newStep(s settings) (_ *step, err error) {
	e := &step{settings: s, names: slices.Sorted(maps.Keys(s.Properties))}
	for _, name := range e.names {
		e.fields = append(e.fields, field{"custom." + name, s.Properties[name], slices.Contains(s.Required, name)})
	}
	switch s.Format {
	case "xml":
		e.read, err = e.xmlReader()
	case "json":
		e.read, err = e.jsonReader()
	case "csv":
		e.read, err = e.csvReader()
	case "hl7":
		e.read, err = e.hl7Reader()
	case "x12":
		e.read, err = e.ediReader(edi.X12)
	case "edifact":
		e.read, err = e.ediReader(edi.EDIFACT)
	}
	return e, err
}

// charsetOf returns the input's character set, or nil if its content determines that. It also
// declares it for later steps.
func (e *step) charsetOf(in *sdk.StepInput, out *sdk.StepOutput) (*text.Charset, error) {
	encoding := formats.Encoding(in, e.Encoding)
	formats.Declare(in, out, sdk.Format{Type: e.Format, Encoding: encoding})
	return formats.Charset(encoding)
}

// compile parses every field's expression.
func compile[T any](e *step, parse func(expression string) (T, error)) ([]T, error) {
	compiled, problems := make([]T, len(e.fields)), []error{}
	for i, f := range e.fields {
		var err error
		if compiled[i], err = parse(f.expression); err != nil && f.expression != "" {
			problems = append(problems, problem(e.names[i], err))
		}
	}
	return compiled, errors.Join(problems...)
}

func (e *step) Process(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	values := make([]value, len(e.fields))
	if err := e.read(ctx, in, out, values); err != nil {
		return err
	}
	for i, f := range e.fields {
		switch v := values[i]; {
		case f.required && v.text == "":
			return fmt.Errorf("%s is required, but %s is missing or empty; check the message and the expression", f.property, f.expression)
		case len(v.text) > sdk.MaxStepPropertyBytes:
			return f.tooLong()
		case v.found:
			out.Set(f.property, v.text)
		}
	}
	return nil
}

func (f field) tooLong() error {
	return fmt.Errorf("the value for %s exceeds the limit of %d KiB; select a smaller value", f.property, sdk.MaxStepPropertyBytes>>10)
}
