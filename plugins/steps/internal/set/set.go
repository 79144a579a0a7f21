// Package set provides the step that computes properties and file names.
package set

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/celvars"
	"github.com/fairlead-io/fairlead/sdk"
)

const prefix = "custom."

// Step returns the set step.
func Step() sdk.StepType {
	info := sdk.StepInfo{Name: "set", Summary: "Sets properties and the file name from expressions.", Context: []string{prefix}, Pure: true}
	return sdk.NewStep(info, func(_ context.Context, s settings, _ sdk.StepEnv) (sdk.Step, error) { return s.compile() })
}

type settings struct {
	Properties map[string]string `json:"properties,omitempty" jsonschema_description:"Properties to set as custom.NAME, by NAME. Each value is a CEL string expression over context, filename and location; constant text needs CEL quotes, as in '\"EU\"'."`
	Filename   string            `json:"filename,omitempty" jsonschema_description:"CEL string expression for the new file name."`
}

func (s settings) Validate() error {
	_, err := s.compile()
	return err
}

func (s settings) compile() (*step, error) {
	if len(s.Properties) == 0 && s.Filename == "" {
		return nil, &sdk.PropertyError{Property: "properties", Problem: "is required unless filename is set"}
	}
	var compiled step
	var problems []error
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		value, err := celvars.Compile[string]("properties."+name, s.Properties[name])
		problems = append(problems, checkName(name), err)
		compiled.properties = append(compiled.properties, property{prefix + name, value})
	}
	if s.Filename != "" {
		var err error
		compiled.filename, err = celvars.Compile[string]("filename", s.Filename)
		problems = append(problems, err)
	}
	return &compiled, errors.Join(problems...)
}

var (
	validName    = regexp.MustCompile(`^[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$`)
	reservedName = regexp.MustCompile(`(^|\.)(name|size|modified)$`)
)

func checkName(name string) error {
	var problem string
	switch {
	case !validName.MatchString(name):
		problem = "must be named with letters, digits, underscores, dashes and dots only"
	case strings.HasPrefix(name, prefix):
		problem = "must not start with " + prefix + ", because the step adds the prefix"
	case reservedName.MatchString(name):
		problem = "is reserved for the item's own name, size and time; use a name such as order_name"
	default:
		return nil
	}
	return &sdk.PropertyError{Property: "properties." + name, Problem: problem}
}

type step struct {
	properties []property
	filename   *celvars.Expression[string] // may be nil
}

type property struct {
	name  string
	value *celvars.Expression[string]
}

// Process evaluates every expression on the input, because the properties have no order.
func (s *step) Process(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	for _, p := range s.properties {
		value, err := p.value.Eval(in)
		if err != nil {
			return err
		}
		out.Set(p.name, value)
	}
	if s.filename == nil {
		return nil
	}
	name, err := s.filename.Eval(in)
	if err != nil {
		return err
	}
	if strings.Trim(name, ". ") == "" || strings.ContainsAny(name, "/\\\x00\r\n") {
		return fmt.Errorf("filename: the result %.100q is not a file name; it must not be empty, or contain slashes or line breaks", name)
	}
	out.Rename(name)
	return nil
}
