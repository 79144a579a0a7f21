// Package validate provides the step that fails malformed messages.
package validate

import (
	"context"
	"errors"
	"io"
	"path"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/csvfile"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/memory"
	"github.com/fairlead-io/fairlead/sdk"
)

type settings struct {
	Format string `json:"format" jsonschema:"required,enum=xml,enum=json,enum=csv" jsonschema_description:"Format that the message must have."`
	Schema string `json:"schema,omitempty" jsonschema_description:"For JSON: a JSON Schema that the message must match. List it, and every schema that it refers to, under the step's files."`
	csvfile.Settings
}

// Step returns the validate step.
func Step() sdk.StepType {
	return sdk.NewStep(sdk.StepInfo{
		Name:    "validate",
		Summary: "Fails messages that are not well-formed XML, JSON or CSV, or do not match a JSON Schema.",
		Pure:    true,
	}, open)
}

// Validate checks the settings.
func (s settings) Validate() error {
	if strings.EqualFold(path.Ext(s.Schema), ".xsd") || s.Schema != "" && s.Format == "xml" {
		return &sdk.PropertyError{Property: "schema", Problem: "this step does not support XSD; use the xsd step"}
	}
	return formats.Check(s.Format, []string{"xml", "json", "csv"}, s.Settings, formats.Only("schema", s.Schema != "", "json"))
}

// ValidateFiles compiles the schema.
func (s settings) ValidateFiles(files map[string][]byte) error {
	_, err := open(context.Background(), s, sdk.StepEnv{Files: files})
	return err
}

func open(_ context.Context, s settings, env sdk.StepEnv) (sdk.Step, error) {
	var check func(io.Reader, *text.Charset) error
	switch {
	case s.Schema != "":
		schema, err := compileSchema(s.Schema, env.Files)
		if err != nil {
			return nil, &sdk.PropertyError{Property: "schema", Problem: err.Error()}
		}
		check = func(r io.Reader, charset *text.Charset) error { return checkSchema(r, charset, schema) }
	case s.Format == "xml":
		check = checkXML
	case s.Format == "json":
		check = checkJSON
	default:
		return sdk.StepFunc(s.checkCSV), nil
	}
	return sdk.StepFunc(func(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
		encoding := formats.Encoding(in, s.Encoding)
		charset, err := formats.Charset(encoding)
		if err != nil {
			return err
		}
		formats.Declare(in, out, sdk.Format{Type: s.Format, Encoding: encoding})
		var estimate int64
		if s.Schema != "" {
			estimate = min(in.Content.Size(), maxDocumentBytes) * memory.TreeFactor
		}
		return memory.Hold(ctx, estimate, func() error { return check(in.Content, charset) })
	}), nil
}

// drain calls next until the input ends.
func drain[T any](next func() (T, error)) error {
	for {
		if _, err := next(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

func checkXML(r io.Reader, charset *text.Charset) error {
	s, err := xmlscan.NewWithCharset(r, charset)
	if err != nil {
		return err
	}
	return drain(s.Next)
}

func checkJSON(r io.Reader, charset *text.Charset) error {
	s, err := jsonscan.New(r, charset)
	if err != nil {
		return err
	}
	return drain(s.Next)
}

func (s settings) checkCSV(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	records, err := csvfile.NewReader(in.Content, formats.Resolve(in, s.Format, s.Settings))
	if err != nil {
		return err
	}
	if records.Format().Header && records.Header().Fields == nil {
		return errors.New("the file is empty; expected a CSV header")
	}
	if err := drain(records.Read); err != nil {
		return err
	}
	formats.Declare(in, out, records.Format())
	n := records.Counts().Out // titles and blank rows stay in the content
	if out.Count(sdk.RecordCounts{In: n, Out: n}); n == 0 {
		return records.CheckEmpty()
	}
	return nil
}
