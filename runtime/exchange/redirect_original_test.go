package exchange

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestRedirectAfterFailedStep(t *testing.T) {
	for name, c := range map[string]struct {
		first        testStep
		refused      bool
		out, archive []string
	}{
		"item":                      {appending("+bad"), false, nil, []string{"a,bad"}},
		"part":                      {splitting(","), false, []string{"a"}, []string{"bad"}},
		"item, then a plain resume": {appending("+bad"), true, []string{"a,bad+bad"}, nil},
		"part, then a plain resume": {splitting(","), true, []string{"a", "bad"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			race.Synctest(t, func(t *testing.T) {
				w, ports := newWorld(t), map[string]PortPolicy{"out": {}, "archive": {}}
				only := func(l *Location) { l.Ports, l.SkipBadParts = []string{"out"}, true }
				w.items["one"] = "a,bad"
				w.useSteps(only, c.first, rejecting("bad"))
				w.term(0, ports)
				w.resume("archive")
				if c.refused {
					w.fail = refusingAt("archive", "")
					w.term(0, ports)
					w.wantSuspended("refused")
					w.fail = nil
					w.useSteps(only, c.first)
					w.resume("")
				}
				w.term(0, ports)
				w.want("", "out", c.out...)
				if w.want("", "archive", c.archive...); w.left() != 0 {
					t.Errorf("the item is still at its source: %s", w.reason("one"))
				}
			})
		})
	}
}
