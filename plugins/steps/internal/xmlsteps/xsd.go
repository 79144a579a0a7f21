package xmlsteps

import (
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"

	"github.com/fairlead-io/fairlead/internal/steps/stylesheet"
	"github.com/fairlead-io/fairlead/internal/steps/xmlengine"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/program"
	"github.com/fairlead-io/fairlead/sdk"
)

// XSD returns the xsd step.
func XSD() sdk.StepType {
	return sdk.NewStep(sdk.StepInfo{Name: "xsd", Summary: "Fails XML messages that do not match an XML Schema."}, openXSD)
}

type xsdSettings struct {
	Schemas []string `json:"schemas" jsonschema:"required,minItems=1" jsonschema_description:"XML Schema files. The first one that declares the message's root element applies. List them, and all that they import or include, under the step's files."`
	formats.Input
	Limits
}

// ValidateFiles compiles the schemas.
func (s xsdSettings) ValidateFiles(files map[string][]byte) error {
	step, err := s.newStep(files)
	if err != nil {
		return err
	}
	defer func() { _ = step.closeTools() }()
	return validate("schemas", step.compile)
}

type xsdStep struct {
	xsdSettings
	requirements
	*program.Share
	tools  []*tool
	byRoot map[xml.Name]*tool
}

func (s xsdSettings) newStep(files map[string][]byte) (*xsdStep, error) {
	if err := s.CheckEncoding(); err != nil {
		return nil, err
	}
	step := &xsdStep{xsdSettings: s, byRoot: map[xml.Name]*tool{}}
	step.needs = []xmlengine.Need{xmlengine.Xmllint}
	for _, name := range s.Schemas {
		schema, err := stylesheet.LoadSchema(path.Clean(name), files)
		if err != nil {
			return nil, sdk.PropertyErrorf("schemas", "%v", err)
		}
		t := newTool(schema.Files, s.MaxMemory, "xmllint", "--nonet", "--noout", "--nocdata", "--schema", schema.Files[0].Name, "-")
		t.brokenCodes, t.messageCodes, t.failure = []int{5}, []int{1, 3, 4}, "the message does not match "+name
		step.tools = append(step.tools, t)
		for _, root := range schema.Roots {
			if step.byRoot[root] == nil {
				step.byRoot[root] = t
			}
		}
	}
	if len(step.byRoot) == 0 {
		return nil, sdk.PropertyErrorf("schemas", "no schema declares a global element, so every message would fail; list the schema of the root element")
	}
	return step, nil
}

func openXSD(ctx context.Context, s xsdSettings, env sdk.StepEnv) (sdk.Step, error) {
	step, err := s.newStep(env.Files)
	if err != nil {
		return nil, err
	}
	shared, share := program.Join(env.Endpoint, s.MaxProcesses, step, step.closeTools, s, env.Files)
	step = &xsdStep{xsdSettings: s, requirements: step.requirements, Share: share, tools: shared.tools, byRoot: shared.byRoot}
	if err := step.compile(ctx); err != nil {
		return nil, errors.Join(err, step.Close())
	}
	return step, nil
}

func (s *xsdStep) compile(ctx context.Context) error {
	err := s.check()
	for i := 0; err == nil && i < len(s.tools); i++ {
		err = s.tools[i].compile(ctx)
	}
	return err
}

func (s *xsdStep) closeTools() (err error) {
	for _, t := range s.tools {
		err = errors.Join(err, t.close())
	}
	return err
}

// Process implements [sdk.Step].
func (s *xsdStep) Process(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	if err := s.check(); err != nil {
		return err
	}
	return s.Do(ctx, errOverloaded, func() error {
		return withMessage(ctx, in, out, s.Input, s.MaxMemory, func(m *message) error {
			t := s.byRoot[m.root]
			if t == nil {
				return fmt.Errorf("the root element %s is not declared in %.300s", strings.TrimPrefix(m.root.Space+"#"+m.root.Local, "#"), strings.Join(s.Schemas, " or "))
			}
			return retryCrash(func() error { return checkSchema(ctx, t, m, out) })
		})
	})
}

// maxErrors is where xmllint is stopped, because its time grows with the square of their number.
const maxErrors = 100

var errManyErrors = errors.New("too many errors")

func lint(ctx context.Context, t *tool, m *message) error {
	var verdict error
	receive := func(w *worker) (decided bool) {
		decided, verdict = w.verdict(t)
		return decided
	}
	if t.ask(ctx, m, receive) {
		return verdict
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	return t.processWithLog(ctx, m, io.Discard, &errorCounter{stop: stop})
}

type errorCounter struct {
	count int
	stop  context.CancelCauseFunc
}

func (c *errorCounter) Write(b []byte) (int, error) {
	// xmllint writes "validity error" in two pieces. Warnings about the schema have "parser" instead.
	if c.count += bytes.Count(b, []byte("Schemas validity")); c.count > maxErrors {
		c.stop(errManyErrors)
	}
	return len(b), nil
}
