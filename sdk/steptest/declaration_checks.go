package steptest

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/sdk/internal/schemacheck"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func describesItself(d *driver) {
	if strings.TrimSpace(d.description.GetSummary()) == "" {
		d.Error("the step has no summary")
	}
	schemacheck.Schema(d.TB, d.description.GetSchema(), d.settings())
	if problems := d.check(d.settings()); len(problems) > 0 {
		d.Errorf("CheckStep rejected the case's settings: %v", problems)
	}
	for _, name := range d.description.GetContext() {
		d.checkPropertyName(name)
	}
}

func (d *driver) checkPropertyName(name string) {
	if name == "" || strings.HasPrefix(name, "fairlead.") {
		d.Errorf("the property name %q is reserved", name)
	}
	for _, last := range []string{"name", "size", "modified"} {
		if _, found := itemcontext.Find(map[string]string{name: "any"}, last); found {
			d.Errorf("Fairlead would take the property %s for the received item's own; rename it", name)
		}
	}
}

func rejectsUnknownSettings(d *driver) {
	schemacheck.RejectsUnknown(d.TB, d.description.GetSchema(), d.settings(), d.check)
}

func judgesInputs(d *driver) {
	for _, in := range d.samples() {
		if p := d.run(in).problem(); p != nil {
			d.Fatalf("%s was not accepted: %v", in.label, &Failure{p.GetPosition(), p.GetReason()})
		}
	}
	for _, in := range d.invalid() {
		r := d.run(in)
		d.checkHandled(in, r)
		if r.problem() == nil {
			d.Errorf("%s was accepted", in.label)
		}
	}
	// Run the samples through the node's engine too, which validates the sequence of results.
	runner, chain := newChain(d.Case.Name, d.Config, func() pipeline.Process { return d.process })
	defer runner.Close()
	defer chain.Close()
	for _, in := range d.samples() {
		r := d.request(in)
		within(d, in.label, func(ctx context.Context) (*pipeline.Result, error) {
			result, err := chain.Run(ctx, r.GetInputs()[0], pipeline.Options{Dir: r.GetSpoolDir(), MaxBytes: r.GetMaxBytes()})
			if failure := (*pipeline.Failure)(nil); errors.As(err, &failure) {
				err = errors.New("a node would fail it: " + failure.Reason)
			}
			return result, err
		})
	}
}

// checkHandled verifies that a step has either accepted an input or failed it properly.
func (d *driver) checkHandled(in labeled, r result) {
	switch p := r.problem(); {
	case p == nil:
	case r.crashed():
		d.Errorf("%s: %s", in.label, p.GetReason())
	case p.GetKind() == adapterpb.StepResult_RETRY:
		d.Errorf("%s: the step asked for a retry instead of failing the message: %s", in.label, p.GetReason())
	case strings.TrimSpace(p.GetReason()) == "":
		d.Errorf("%s failed without a reason", in.label)
	}
}

func setsDeclaredProperties(d *driver) {
	seen := map[string]bool{}
	for _, in := range d.inputs() {
		for _, r := range d.run(in) {
			for name := range r.GetContext() {
				if seen[name] {
					continue
				}
				seen[name] = true
				d.checkPropertyName(name)
				covers := func(declared string) bool {
					if strings.HasSuffix(declared, ".") {
						return strings.HasPrefix(name, declared)
					}
					return name == declared
				}
				if !slices.ContainsFunc(d.description.GetContext(), covers) {
					d.Errorf("%s: the step set the property %s, which it does not declare", in.label, name)
				}
			}
		}
	}
}

func declaresSplitting(d *driver) {
	for _, in := range d.samples() {
		kind := d.run(in).kind()
		declared := d.description.GetSplits()
		maySplit := declared || d.SometimesSplits
		switch {
		case kind == adapterpb.StepResult_PASSED && declared:
			d.Errorf("%s was not split, but the step declares that it always splits", in.label)
		case kind == adapterpb.StepResult_SPLIT && !maySplit:
			d.Errorf("%s was split, but the step does not declare that it splits; if it only sometimes does, say so in the case", in.label)
		}
	}
}

func reopensAndCloses(d *driver) {
	in := d.samples()[0]
	want := d.run(in)
	if err := d.open(&adapterpb.StepConfig{Id: stepID, Step: d.Case.Name}).GetError(); err != nil {
		d.Errorf("a repeated OpenStep failed: %s", err.GetText())
	}
	d.compare(in, "after a repeated OpenStep", d.run(in), want)

	const other = "other"
	if err := d.open(d.config(other, d.settings())).GetError(); err != nil {
		d.Errorf("cannot open the step for a second endpoint: %s", err.GetText())
	}
	d.close(other)
	d.close(other)
	d.compare(in, "after the step was closed for another endpoint", d.run(in), want)
}
