package bindings

import "github.com/fairlead-io/fairlead/internal/lib/humanize"

// logicShapes names the shapes that become code in a program.
var logicShapes = []struct{ shape, noun string }{
	{"Decision", "decision"}, {"While", "loop"}, {"Parallel", "parallel section"}, {"Listen", "listen shape"},
	{"Delay", "timer"}, {"CorrelationDeclaration", "correlation set"}, {"Catch", "exception handler"},
	{"Compensation", "compensation"}, {"AtomicTransaction", "atomic transaction"}, {"CallRules", "rule call"},
	{"MessageAssignment", "message assignment"}, {"VariableAssignment", "expression"},
}

// outline lists what remains to be written for an orchestration.
func (b *programBuilder) outline() {
	if b.Unknown = len(b.o.definitions) == 0; b.Unknown {
		return
	}
	d := b.o.definitions[0] // the loader reports differing definitions
	b.Maps = d.Maps
	b.Code = d.Code
	for _, name := range d.Invokes {
		b.Calls = append(b.Calls, "orchestration "+shortened(name))
	}
	for _, s := range logicShapes {
		if n := d.Shapes[s.shape]; n > 0 {
			b.Logic = append(b.Logic, humanize.Plural(n, s.noun))
		}
	}
}

func describeCall(p *port) string {
	text := p.of
	if p.adapter != "" {
		text += " (" + shortened(p.adapter) + ")"
	}
	if p.twoWay {
		text += ", and waits for the response"
	}
	return text
}
