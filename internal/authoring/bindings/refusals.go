package bindings

import (
	"fmt"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/internal/biztalk"
)

// expect records that a pipeline, map or filter of the flow names a message type.
func (p *processing) expect(messageType string) {
	if p.expected == nil {
		p.expected = map[string]bool{}
	}
	p.expected[messageType] = true
}

func (b *stepBuilder) isExpected(r *biztalk.Root) bool { return b.expected[r.MessageType()] }

// expectFrom records the types that an endpoint's maps and subscriptions name.
func (b *stepBuilder) expectFrom(subscriptions []*subscription) {
	b.expectMapped(b.maps)
	for _, s := range subscriptions {
		for _, c := range s.conditions {
			b.expect(c.messageType)
		}
		for _, st := range s.statements {
			for _, r := range b.c.schemas.promoting[st.property] {
				b.expect(r.MessageType())
			}
		}
		if !b.receiving {
			for _, l := range s.locations {
				for name := range l.expected {
					b.expect(name)
				}
			}
		}
	}
}

func (b *stepBuilder) expectMapped(transforms []*element) {
	for _, at := range transforms[:min(len(transforms), maxSteps)] {
		m := b.c.portMap(at)
		b.expect(m.sourceType)
		if m.target != nil {
			b.expect(m.target.MessageType())
		}
	}
}

// refuse reports a type that the steps cannot process as BizTalk did. A pipeline that lists no
// schemas accepts those of all flows, so only an expected type blocks the endpoint. Messages of
// any other such type fail.
func (b *stepBuilder) refuse(r *biztalk.Root, why cause, format string, args ...any) {
	if b.isExpected(r) {
		b.needsFor(why, format, args...)
		return
	}
	if b.refused == nil {
		b.refused = map[string]refusal{}
	}
	b.refused[r.MessageType()] = refusal{why, fmt.Sprintf(format, args...)}
}

type refusal struct {
	cause cause
	text  string
}

func (b *stepBuilder) isUsable(r *biztalk.Root) bool { return b.refused[r.MessageType()].text == "" }

// reportRefusals warns of the refused types in a step's file, or blocks the endpoint if no document could pass.
func (b *stepBuilder) reportRefusals(types roots, path string) {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(b.refused)), func(name string) bool { return len(types.named(name)) == 0 })
	switch {
	case len(names) == 0:
	case slices.ContainsFunc(types.where(isDocument), b.isUsable):
		b.warn(fmt.Sprintf("messages of these types fail, for the reasons in %s: %s", path, oneLine(listed(names))))
	default:
		for _, name := range names {
			b.needsFor(b.refused[name].cause, "%s", b.refused[name].text)
		}
	}
}

// narrow returns the types for a component that needs steps for each. If an estate's schemas are too
// many for that, those are the expected ones, and a first step fails the others. It returns
// none only if the endpoint is blocked.
func (b *stepBuilder) narrow(types roots) roots {
	expected := types.where(b.isExpected)
	switch {
	case len(types) <= maxSteps/2:
		return types
	case b.unfinishedSteps: // a missing map or component decides the types
		return nil
	case len(expected) == 0:
		b.needs("it may get any of %d message types, and each needs its own steps; limit its filter with BTS.MessageType, or add those steps", len(types))
	case len(expected) < len(types):
		b.warn("only the message types that the flow's pipelines, maps and filters name are converted; any other fails")
		b.add(b.typedStep("disassemble", withoutAnnotations(expected), mapping()))
	}
	return expected
}
