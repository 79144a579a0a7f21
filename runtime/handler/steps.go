package handler

import (
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/builtin"
	"github.com/fairlead-io/fairlead/internal/contract/defaults"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Steps lists the processing steps of a binary. Binary holds a pointer to it, to stay comparable.
type Steps struct{ list []*adapterpb.StepDescription }

// List returns the steps. s may be nil. The caller must not modify the result.
func (s *Steps) List() []*adapterpb.StepDescription {
	if s == nil {
		return nil
	}
	return s.list
}

func stepsOf(d *adapterpb.Description) *Steps {
	if len(d.GetSteps()) == 0 {
		return nil
	}
	for _, step := range d.GetSteps() {
		step.Schema = defaults.InSchema(step.GetSchema())
	}
	return &Steps{d.GetSteps()}
}

// LookupStep returns a step and the binary that provides it. It fails with ErrNotFound if no binary
// does. It also fails if several do, because nodes might then choose different ones. Package
// builtin has the exceptions.
func LookupStep(found []Binary, name string) (binary Binary, step *adapterpb.StepDescription, err error) {
	var known []string
	for _, b := range found {
		for _, s := range b.Steps.List() {
			known = append(known, s.GetName())
			if s.GetName() != name || step != nil && builtin.StepYields(b.Name, name) {
				continue
			}
			if step != nil && !builtin.StepYields(binary.Name, name) {
				return Binary{}, nil, fmt.Errorf("step %s is provided by both %s and %s; remove or rename one", name, binary.Path, b.Path)
			}
			binary, step = b, s
		}
	}
	switch {
	case step != nil:
		return binary, step, nil
	case len(known) == 0:
		return Binary{}, nil, reasonf(ErrNotFound, "step %s not found: no steps are installed; install %ssteps in one of node.adapter_dirs", name, Prefix)
	}
	return Binary{}, nil, reasonf(ErrNotFound, "step %s not found; the installed steps are %s", name, strings.Join(known, ", "))
}

// Steps returns a client for the process's steps. Do not pass such a process to Start.
func (p *Prepared) Steps() adapterpb.StepsClient { return stepsClient{p.inst.steps, p.binary.Steps} }
