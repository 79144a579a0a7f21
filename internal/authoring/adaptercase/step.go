package adaptercase

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

// maxStepFileBytes limits each file of a step's case, because the checks keep copies in memory.
const maxStepFileBytes = 16 << 20

// StepCase is a case file for `fairlead step check`, with the files that it names.
type StepCase struct{ steptest.Case }

// stepFile is the syntax of a StepCase. Its fields correspond to those of steptest.Case. Paths are
// relative to the file.
type stepFile struct {
	Step            string         `yaml:"step"`
	With            map[string]any `yaml:"with"`
	Files           []string       `yaml:"files"`
	CommandDir      string         `yaml:"command_dir"`
	Samples         []stepInput    `yaml:"samples"`
	Invalid         []stepInput    `yaml:"invalid"`
	Slow            *stepInput     `yaml:"slow"`
	Secrets         []string       `yaml:"secrets"`
	Varies          bool           `yaml:"varies"`
	SometimesSplits bool           `yaml:"sometimes_splits"`
	Timeout         duration       `yaml:"timeout"`
}

type stepInput struct {
	File        string            `yaml:"file"`
	Content     *string           `yaml:"content"`
	Name        string            `yaml:"name"`
	ContentType string            `yaml:"content_type"`
	Context     map[string]string `yaml:"context"`
}

// LoadStep reads a step's case file. Errors include the path.
func LoadStep(path string) (*StepCase, error) {
	var f stepFile
	if err := decodeFile(path, &f); err != nil {
		return nil, err
	}
	dir, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	r := &caseReader{dir: dir}
	c := steptest.Case{
		Name: f.Step, Config: steptest.Config{With: f.With, Files: map[string][]byte{}},
		Samples: r.inputs("samples", f.Samples...), Invalid: r.inputs("invalid", f.Invalid...),
		Secrets: f.Secrets, Varies: f.Varies, SometimesSplits: f.SometimesSplits, Timeout: time.Duration(f.Timeout),
	}
	if f.Slow != nil {
		c.Slow = &r.inputs("slow", *f.Slow)[0]
	}
	if f.CommandDir != "" {
		c.Config.CommandDir = r.path(f.CommandDir)
	}
	for _, name := range f.Files {
		c.Config.Files[name] = r.read(name)
	}
	if len(c.Samples) == 0 {
		r.errs = append(r.errs, errors.New("the case needs `samples`: at least one input that the step accepts"))
	}
	if err := errors.Join(r.errs...); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return &StepCase{c}, nil
}

// caseReader reads the files that a case names, and collects the errors.
type caseReader struct {
	dir  string
	errs []error
}

func (r *caseReader) path(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(r.dir, name)
}

func (r *caseReader) read(name string) []byte {
	f, err := os.Open(r.path(name))
	if err != nil {
		r.errs = append(r.errs, err)
		return nil
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxStepFileBytes+1))
	if len(data) > maxStepFileBytes {
		err = fmt.Errorf("%s is larger than %d MiB; use a smaller file", name, maxStepFileBytes>>20)
	}
	r.errs = append(r.errs, err)
	return data
}

func (r *caseReader) inputs(key string, list ...stepInput) (all []steptest.Input) {
	for i, given := range list {
		in := steptest.Input{Name: given.Name, ContentType: given.ContentType, Context: given.Context}
		switch {
		case (given.File == "") == (given.Content == nil):
			r.errs = append(r.errs, fmt.Errorf("%s: input %d needs either `file` or `content`", key, i+1))
		case given.Content != nil:
			in.Content = []byte(*given.Content)
		default:
			if in.Content = r.read(given.File); in.Name == "" {
				in.Name = filepath.Base(given.File)
			}
		}
		all = append(all, in)
	}
	return all
}

// Checks returns the name of the binary's step that the case is for, and the checks that test it.
func (c *StepCase) Checks(b handler.Binary) (step string, _ []adaptertest.Check, _ error) {
	var names []string
	for _, s := range b.Steps.List() {
		names = append(names, s.GetName())
	}
	kit := c.Case
	switch {
	case len(names) == 0:
		return "", nil, fmt.Errorf("%s provides no steps; use `fairlead adapter test` for adapters", b.Path)
	case kit.Name == "" && len(names) == 1:
		kit.Name = names[0]
	case !slices.Contains(names, kit.Name):
		return "", nil, fmt.Errorf("set `step` in the case file to one of the steps in %s: %s", b.Path, strings.Join(names, ", "))
	}
	kit.Launch = func(t testing.TB, log io.Writer) steptest.Process {
		return stepProgram{prepare(t, b, quietLog{log}, slog.LevelDebug)} // debug records must not have secrets either
	}
	return kit.Name, steptest.Checks(kit), nil
}

// quietLog omits go-plugin's debug records, which would bury the step's own in a report.
type quietLog struct{ to io.Writer }

func (l quietLog) Write(record []byte) (int, error) {
	if bytes.Contains(record, []byte(" level=DEBUG ")) && bytes.Contains(record, []byte(" component=go-plugin")) {
		return len(record), nil
	}
	return l.to.Write(record)
}

type stepProgram struct{ *handler.Prepared }

func (p stepProgram) Describe(ctx context.Context) (*adapterpb.Description, error) {
	return p.Adapter().Describe(ctx, &adapterpb.DescribeRequest{})
}
