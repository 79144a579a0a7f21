package exchange

import (
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func (c *replacing) preview(content string) (*Replaced, error) {
	original := c.e.cfg.Fate("in", "one").GetMessageId()
	return c.e.Replace(c.t.Context(), Replacement{Location: "in", Key: "one", Original: original, ID: original, Content: []byte(content), DryRun: true})
}

func TestCorrectionIsCheckedByThePortsSteps(t *testing.T) {
	const failure = "step 1 (test): not an invoice"
	for name, test := range map[string]struct {
		archive, bank testStep
		failedTo      string
		warning       string
		refused       bool
	}{
		"every port passes":     {archive: appending("!"), bank: appending("!")},
		"one port fails":        {archive: appending("!"), bank: rejecting("fixed"), warning: "send port bank would suspend the corrected content: " + failure},
		"one port drops":        {archive: appending("!"), bank: dropping("fixed"), warning: "send port bank would filter out the corrected content: step 1 (test): a test"},
		"every port fails":      {archive: rejecting("fixed"), bank: rejecting("fixed"), refused: true},
		"a failed_to port does": {archive: rejecting("fixed"), bank: rejecting("fixed"), failedTo: "rejects", warning: "send port bank would pass the corrected content to its failed_to port rejects: " + failure},
	} {
		race.Synctest(t, func(t *testing.T) {
			c := newReplacing(t, "bad", func(w *world) {
				recordNumbers(w)
				w.useSteps(func(*Location) {}, rejecting("bad"))
			})
			c.e.SetPorts(map[string]PortPolicy{
				"archive": {Steps: chainOf(t, test.archive)}, "rejects": {},
				"bank": {Steps: chainOf(t, test.bank), FailedTo: test.failedTo, Counters: numberedPort.Counters},
			})
			before := c.machine.State().GetCounters()["n"].String()
			got, err := c.preview("fixed")
			if test.refused {
				c.wantRefusal("fixed", failure)
			}
			switch {
			case test.refused != (err != nil):
				t.Fatalf("%s: got %v, want refused=%t", name, err, test.refused)
			case err == nil && test.warning == "" && len(got.Warnings) > 0, test.warning != "" && !slices.Contains(got.Warnings, test.warning):
				t.Errorf("%s: got the warnings %q, want %q", name, got.Warnings, test.warning)
			}
			c.poll()
			c.want(name, "archive")
			c.want(name, "bank")
			if c.e.cfg.Fate("in", "one").GetState() != pb.Fate_SUSPENDED || c.machine.State().GetCounters()["n"].String() != before {
				t.Errorf("%s: the original or the counter has changed", name)
			}
			if !test.refused {
				c.mustReplace("one", "fixed")
			}
		})
	}
}

func TestCorrectionCountsThePartsThatAPortWouldSuspend(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		c := newReplacing(t, "bad", func(w *world) { w.useSteps(func(*Location) {}, rejecting("bad"), splitting(",")) })
		c.e.SetPorts(map[string]PortPolicy{"archive": {}, "bank": {Steps: chainOf(t, rejecting("x"))}})
		got, err := c.preview("1x,2,3x")
		if err != nil || len(got.Warnings) != 1 || !strings.HasPrefix(got.Warnings[0], "send port bank would suspend 2 parts") {
			t.Errorf("got %+v, %v", got, err)
		}
	})
}
