package pipeline

import (
	"fmt"
	"strings"
	"testing"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestTheFormatLastsAsLongAsTheContent(t *testing.T) {
	declare := func(c *call) {
		c.send(&result{Kind: adapterpb.StepResult_PASSED, Format: &adapterpb.Format{Type: "csv"}})
	}
	for name, tt := range map[string]struct {
		step stepFunc
		want string
	}{
		"unchanged": {pass, "csv"},
		"renamed":   {func(c *call) { c.send(&result{Kind: adapterpb.StepResult_PASSED, Name: "b"}) }, "csv"},
		"replaced":  {upper, ""},
		"split":     {splitAt(","), ""},
		"replaced by an edited copy of the input": {func(c *call) {
			content := inline("x")
			content.Format = c.in.GetParts()[0].GetFormat()
			c.send(passed(content))
		}, ""},
	} {
		f, m := newFixture(t), message("a,b")
		r, err := f.run(t.Context(), f.chain(f.step("declare", declare), f.step("test", tt.step)), m)
		if err != nil {
			t.Fatal(err)
		}
		equal(t, name+": "+messages(t, r)[0].GetParts()[0].GetFormat().GetType(), name+": "+tt.want)
		equal(t, m.GetParts()[0].GetFormat(), nil)
	}
}

func TestCountsCoverAllParts(t *testing.T) {
	f := newFixture(t)
	f.options.SkipBadParts = true
	r := f.mustRun("a,drop,fail,b", f.step("split", splitAt(",")), f.step("judge", func(c *call) {
		c.send(map[string]*result{"a": passed(nil), "b": passed(nil), "drop": {Kind: adapterpb.StepResult_DROPPED}, "fail": failed("no")}[c.text])
	}), f.step("rows", func(c *call) {
		c.send(&result{Kind: adapterpb.StepResult_PASSED, Records: &adapterpb.RecordCounts{Read: 5, Written: 4, Skipped: 1}})
	}))
	for i, want := range []string{
		"step 1 (split): messages in 1, out 4, skipped 0",
		"step 2 (judge): messages in 3, out 2, skipped 1, failed parts 1",
		"step 3 (rows): records in 10, out 8, skipped 2",
	} {
		equal(t, r.Steps[i].String(), want)
	}
}

func TestAPartThatFailsMidwayLeavesNoTrace(t *testing.T) {
	const failure = "bad failed in step 2 (records): part %d: malformed"
	for input, want := range map[string]string{"a,bad,b": "a|" + fmt.Sprintf(failure, 2) + "|b", "bad,b": fmt.Sprintf(failure, 1) + "|b"} {
		traces := map[string]bool{}
		for _, before := range []int{0, 2, 10} { // ten parts move the list to a file
			f := newFixture(t)
			f.options.SkipBadParts = true
			r := f.mustRun(input, f.step("entries", splitAt(",")), f.step("records", func(c *call) {
				if c.text != "bad" {
					splitAt(" ")(c)
					return
				}
				for range before {
					c.send(part(inline(strings.Repeat("x", memoryBytes/8))), &result{Kind: adapterpb.StepResult_BAD_PART, Content: inline("?")})
				}
				c.send(failed("malformed"))
			}))
			equal(t, summarize(r, nil), want)
			traces[fmt.Sprintf("%x %v %v", r.Digest, r.Count, r.Steps)] = true
		}
		equal(t, len(traces), 1)
	}
}

func TestOnlyItsOwnStepSeesAHint(t *testing.T) {
	f := newFixture(t)
	report := func(c *call) { c.send(passed(inline(c.text + "," + c.in.GetContext()["hint"]))) }
	first := f.step("first", report)
	first.Hints = map[string]string{"hint": "yes"}
	r := f.mustRun("a", first, f.step("second", report))
	equal(t, string(messages(t, r)[0].GetParts()[0].GetInline()), "a,yes,")
}
