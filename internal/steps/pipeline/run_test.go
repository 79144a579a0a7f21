package pipeline

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/testkit/testsize"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestAMessagePassesThroughSteps(t *testing.T) {
	f := newFixture(t)
	rename := f.step("rename", func(c *call) {
		c.send(&result{Kind: adapterpb.StepResult_PASSED, Name: "b.csv", Context: map[string]string{"custom.k": "v"}})
	})
	replace := f.step("upper", upper)
	replace.When = func(p map[string]string) (bool, error) { return p["custom.k"] == "v" && p["file.name"] == "a.csv", nil }
	m := message("body")
	m.Parts[0].ContentType = "text/csv"
	m.Parts = append(m.Parts, inline("attachment"))
	before := proto.Clone(m)

	r, err := f.run(t.Context(), f.chain(rename, replace), m)
	equal(t, summarize(r, err), "BODY")
	o, _ := r.Only()
	body := o.Message.GetParts()[0]
	equal(t, fmt.Sprintln(o.Message.GetId(), body.GetName(), body.GetContentType(), o.Message.GetContext()),
		rootID+" b.csv text/csv map[custom.k:v fairlead.filename:b.csv file.name:a.csv]\n")
	equal(t, textOf(o.Message.GetParts()[1]), "attachment")
	equal(t, r.Split || r.Digest != nil, false)
	equal(t, proto.Equal(m, before), true)

	equal(t, strings.HasPrefix(summarize(f.run(t.Context(), f.chain(f.step("split", splitAt(","))), m)),
		"failure: step 1 (split): cannot split a message with 1 attachments"), true)
}

func TestPartsKeepTheirOrderAcrossBatches(t *testing.T) {
	f := newFixture(t)
	f.options.SkipBadParts = true
	number := func(p map[string]string) (n int) {
		fmt.Sscanf(p[itemcontext.Position], "part %d", &n)
		return n
	}
	judge := f.step("judge", func(c *call) {
		switch n := number(c.in.GetContext()); {
		case n%5 == 0:
			c.send(&result{Kind: adapterpb.StepResult_DROPPED, Reason: "five"})
		case n%7 == 0:
			c.send(failed("seven"))
		default:
			c.send(passed(inline(c.text + "j")))
		}
	})
	// More than a whole batch in the middle skips the step.
	skips := func(n int) bool { return n%3 == 0 || n > batchInputs && n <= 2*batchInputs+10 }
	judge.When = func(p map[string]string) (bool, error) { return !skips(number(p)), nil }

	var in, want []string
	for n := 1; n <= 3*batchInputs+3; n++ {
		text := fmt.Sprint("p", n)
		in = append(in, text)
		switch {
		case skips(n):
			text = strings.ToUpper(text)
		case n%5 == 0:
			text += " dropped by step 2 (judge): five"
		case n%7 == 0:
			text += fmt.Sprintf(" failed in step 2 (judge): part %d: seven", n)
		default:
			text = strings.ToUpper(text + "j")
		}
		want = append(want, text)
	}
	f.expect(f.chain(f.step("split", splitAt(",")), judge, f.step("upper", upper)), strings.Join(in, ","), strings.Join(want, "|"))
}

func TestNestedSplits(t *testing.T) {
	f := newFixture(t)
	lines := f.step("lines", func(c *call) {
		for i, text := range strings.Split(c.text, ";") {
			r := part(inline(text))
			r.Position, r.Context = fmt.Sprint("line ", i+1), map[string]string{"custom.line": text}
			c.send(r)
		}
		c.send(endOfParts())
	})
	var got []string
	for i, m := range messages(t, f.mustRun("a,b;c", lines, f.step("fields", splitAt(",")))) {
		p := m.GetContext()
		got = append(got, strings.Join([]string{textOf(m.Parts[0]), p["custom.line"], p[itemcontext.Position], p[itemcontext.Filename], p[itemcontext.Part], p[itemcontext.Parts]}, " / "))
		equal(t, m.GetId(), PartID(rootID, i))
		equal(t, p["fairlead.id"], m.GetId())
		equal(t, p[itemcontext.ParentID], rootID)
	}
	equal(t, strings.Join(got, "\n"), `a / a,b / line 1, part 1 / a-000001-000001.csv / 1 / 3
b / a,b / line 1, part 2 / a-000001-000002.csv / 2 / 3
c / c / line 2, part 1 / a-000002-000001.csv / 3 / 3`)
}

func TestBadParts(t *testing.T) {
	bad := func(c *call) {
		c.send(&result{Kind: adapterpb.StepResult_BAD_PART, Content: inline("?"), Position: "line 2", Reason: "short"}, part(inline(c.text)), endOfParts())
	}
	brokenWhen := func(p map[string]string) (bool, error) {
		if p[itemcontext.Position] == "part 1" {
			return true, errors.New("no such key")
		}
		return true, nil
	}
	for name, tt := range map[string]struct {
		step            stepFunc
		when            func(map[string]string) (bool, error)
		strict, lenient string
	}{
		"bad part": {bad, nil, "failure: step 2 (test): part 1, line 2: short",
			"? failed in step 2 (test): part 1, line 2: short|a|? failed in step 2 (test): part 2, line 2: short|b"},
		"condition fails": {upper, brokenWhen, "failure: step 2 (test): part 1: when: no such key",
			"a failed in step 2 (test): part 1: when: no such key|B"},
		"failure after parts": {func(c *call) { c.send(part(inline("x")), failed("checksum")) }, nil,
			"failure: step 2 (test): part 1: checksum", "a failed in step 2 (test): part 1: checksum|b failed in step 2 (test): part 2: checksum"},
		"retry": {func(c *call) { c.send(&result{Kind: adapterpb.StepResult_RETRY, Reason: "busy"}) }, nil,
			"retry: step 2 (test): busy", "retry: step 2 (test): busy"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			step := f.step("test", tt.step)
			step.When = tt.when
			c := f.chain(f.step("split", splitAt(",")), step)
			f.expect(c, "a,b", tt.strict)
			f.options.SkipBadParts = true
			f.expect(c, "a,b", tt.lenient)
		})
	}
}

func TestAnUnsplitMessageFailsAsAWhole(t *testing.T) {
	f := newFixture(t)
	f.options.SkipBadParts = true
	f.expect(f.chain(f.step("verify", func(c *call) { c.send(failed("bad signature")) })), "a", "failure: step 1 (verify): bad signature")
}

func liveHeap() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func TestManyPartsUseFlatMemory(t *testing.T) {
	count := testsize.Pick(t, 2000, 100_000)
	const totalBytes, maxGrowth = 16 << 20, 6 << 20
	padding, before := strings.Repeat(" ", totalBytes/count), liveHeap()
	measure := func(where string, n int) {
		if n != count-1 {
			return
		}
		if growth := liveHeap() - before; growth > maxGrowth {
			t.Errorf("%s: the heap has grown by %d bytes", where, growth)
		}
	}
	f, seen := newFixture(t), 0
	r := f.mustRun("", f.step("split", func(c *call) {
		for n := range count {
			c.send(part(inline(strconv.Itoa(n) + padding)))
			measure("split", n)
		}
		c.send(endOfParts())
	}), f.step("pass", func(c *call) {
		measure("next step", seen)
		seen++
		pass(c)
	}))
	n := 0
	for o, err := range r.Outcomes() {
		if err != nil || textOf(o.Message.GetParts()[0]) != strconv.Itoa(n)+padding {
			t.Fatalf("part %d is wrong; error %v", n, err)
		}
		measure("outcomes", n)
		n++
	}
	equal(t, n, count)
	files, _ := os.ReadDir(r.entries.dir)
	equal(t, len(files), 1) // the first step's list is gone
	equal(t, r.Bytes > totalBytes, true)

	// A damaged list must not look like a shorter one.
	if err := os.Truncate(r.entries.path, 0); err != nil {
		t.Fatal(err)
	}
	equal(t, summarize(r, nil), "read the spool: unexpected EOF")
}

func TestDigestIdentifiesTheParts(t *testing.T) {
	f := newFixture(t)
	f.options.SkipBadParts = true
	split, fields := f.step("split", splitAt(",")), f.step("fields", splitAt(";"))
	encrypt := f.step("encrypt", func(c *call) { c.send(passed(inline(rand.Text()))) })
	reject := f.step("reject", func(c *call) { c.send(failed("no")) })
	drop := f.step("drop", func(c *call) { c.send(&result{Kind: adapterpb.StepResult_DROPPED}) })
	want := f.mustRun("a,b", split).Digest
	for name, steps := range map[string][]Step{
		"again": {split}, "random output": {split, encrypt}, "failed parts": {split, reject}, "dropped parts": {split, drop},
		"an earlier step": {f.step("pass", pass), split},
	} {
		if got := f.mustRun("a,b", steps...).Digest; !bytes.Equal(got, want) {
			t.Errorf("%s: the digest has changed", name)
		}
	}

	only := func(position string, s Step) Step {
		s.When = func(p map[string]string) (bool, error) { return p[itemcontext.Position] == position, nil }
		return s
	}
	unpack := f.step("unpack", func(c *call) { c.send(part(inline("c")), endOfParts()) })
	seen := map[string]string{"": "no digest"}
	for name, r := range map[string]*Result{
		"a,b": f.mustRun("a,b", split), "b,a": f.mustRun("b,a", split), "a,c": f.mustRun("a,c", split), "ab": f.mustRun("ab", split),
		"a,b,c": f.mustRun("a,b,c", split), "nested": f.mustRun("a,b", split, fields),
		"a is unpacked": f.mustRun("a,b", split, only("part 1", unpack)), "b is unpacked": f.mustRun("a,b", split, only("part 2", unpack)),
	} {
		if other, ok := seen[string(r.Digest)]; ok {
			t.Errorf("%s and %s have the same digest", name, other)
		}
		seen[string(r.Digest)] = name
	}
}

func TestPartID(t *testing.T) {
	// Destinations and ledgers store these IDs, so they must never change.
	equal(t, PartID(rootID, 258), "0198c0de-0000-7210-bf9a-c58800000102")
	var ids []string
	for _, index := range []int{0, 1, 255, 256, 65536, MaxParts} {
		id := uuid.MustParse(PartID(rootID, index))
		equal(t, fmt.Sprint(id.Version(), id.Variant(), id.String()[:13]), fmt.Sprint(uuid.Version(7), uuid.RFC4122, rootID[:13]))
		ids = append(ids, id.String())
	}
	equal(t, slices.IsSorted(ids), true)
	ids = append(ids, rootID, PartID(rootID[:35]+"2", 0), PartID("not a UUID", 0), PartID("neither", 0))
	slices.Sort(ids)
	equal(t, len(slices.Compact(slices.Clone(ids))), len(ids))
}

func TestReplacedFilesAreRemoved(t *testing.T) {
	f, dir := newFixture(t), t.TempDir()
	m := message("a,b")
	m.Parts[0] = (&call{request: &adapterpb.ProcessRequest{SpoolDir: dir}}).spool("a,b")
	double := f.step("double", func(c *call) { c.send(passed(c.spool(c.text + c.text))) })
	split := f.step("split", func(c *call) { c.send(part(c.spool(c.text[:1])), part(c.spool(c.text[1:])), endOfParts()) })
	rename := f.step("rename", func(c *call) { c.send(&result{Kind: adapterpb.StepResult_PASSED, Name: "b"}) })

	r, err := f.chain(rename, double, split, double, rename).Run(t.Context(), m, Options{Dir: dir, MaxBytes: 1 << 20})
	equal(t, summarize(r, err), "aa|,ba,b,ba,b")
	equal(t, r.Bytes, 12)
	equal(t, textOf(m.Parts[0]), "a,b")
	files, _ := os.ReadDir(dir)
	equal(t, len(files), 3)
}

func TestLimits(t *testing.T) {
	f := newFixture(t)
	f.options = Options{MaxBytes: 1 << 20, SkipBadParts: true}
	endless := func(text string) Step {
		return f.step("endless", func(c *call) {
			for c.ctx.Err() == nil {
				c.send(part(inline(text)))
			}
		})
	}
	const full = "failure: step 1 (endless): the output does not fit in the node's spool (1048576 bytes)"
	f.expect(f.chain(endless(strings.Repeat("x", 1<<16))), "", full)
	f.expect(f.chain(endless("")), "", full)

	set := func(name string) Step {
		return f.step(name, func(c *call) {
			c.send(&result{Kind: adapterpb.StepResult_PASSED, Context: map[string]string{name: strings.Repeat("x", maxContextBytes/2)}})
		})
	}
	f.expect(f.chain(set("a"), set("b")), "", "failure: step 2 (b): the steps have set 131074 bytes of properties; the limit is 131072")
}

func TestProtocolViolationsFailTheMessage(t *testing.T) {
	outside := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(outside, []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	changed := func(change func(*call, *adapterpb.Part)) stepFunc {
		return func(c *call) {
			p := c.spool("x")
			change(c, p)
			c.send(passed(p))
		}
	}
	at := func(path string) *adapterpb.Part_Spooled { return &adapterpb.Part_Spooled{Spooled: path} }
	tests := map[string]struct {
		step stepFunc
		want string
	}{
		"no result":            {func(*call) {}, "returned no result"},
		"unfinished parts":     {func(c *call) { c.send(part(inline("x"))) }, "returned no result"},
		"two results":          {func(c *call) { c.send(passed(nil), passed(nil)) }, "more results than it had inputs"},
		"no kind":              {func(c *call) { c.send(&result{}) }, "invalid result"},
		"split without parts":  {func(c *call) { c.send(endOfParts()) }, "invalid result"},
		"passed after parts":   {func(c *call) { c.send(part(inline("x")), passed(nil)) }, "invalid result"},
		"part without content": {func(c *call) { c.send(part(nil), endOfParts()) }, "invalid result"},
		"reserved property": {func(c *call) {
			c.send(&result{Kind: adapterpb.StepResult_PASSED, Context: map[string]string{"fairlead.id": "x"}})
		}, "cannot set the property"},
		"no checksum":       {changed(func(_ *call, p *adapterpb.Part) { p.Sha256 = nil }), "size and checksum"},
		"growing":           {changed(func(_ *call, p *adapterpb.Part) { p.Growing = true }), "size and checksum"},
		"wrong inline size": {changed(func(_ *call, p *adapterpb.Part) { p.Content = inline("xx").Content }), "size and checksum"},
		"wrong file size":   {changed(func(_ *call, p *adapterpb.Part) { p.Size = -1 }), "size and checksum"},
		"file elsewhere":    {changed(func(_ *call, p *adapterpb.Part) { p.Content = at(outside) }), "outside its spool directory"},
		"the input's file":  {func(c *call) { c.send(passed(proto.CloneOf(c.in.GetParts()[0]))) }, "its input's file"},
	}
	for _, name := range slices.Sorted(maps.Keys(tests)) {
		f := newFixture(t)
		spool := f.step("spool", func(c *call) { c.send(passed(c.spool(c.text))) })
		got := summarize(f.run(t.Context(), f.chain(spool, f.step("test", tests[name].step)), message("a")))
		if !strings.HasPrefix(got, "failure: step 2 (test): ") || !strings.Contains(got, tests[name].want) {
			t.Errorf("%s: got %s, want a failure with %q", name, got, tests[name].want)
		}
	}
}

// The spool may have been cleaned, which is not the message's fault.
func TestAMissingOutputFileIsARetry(t *testing.T) {
	f := newFixture(t)
	got := summarize(f.run(t.Context(), f.chain(f.step("test", func(c *call) {
		p := c.spool("x")
		os.Remove(p.GetSpooled())
		c.send(passed(p))
	})), message("a")))
	if !strings.HasPrefix(got, "retry: step 1 (test): read the spool") {
		t.Errorf("got %s, want a retry", got)
	}
}

func TestAStepSeesThePropertiesThatItsPartIsSentWith(t *testing.T) {
	identity := func(p map[string]string) string {
		return fmt.Sprint([]string{p["fairlead.id"], p[itemcontext.ParentID], p[itemcontext.Part], p[itemcontext.Parts]})
	}
	f := newFixture(t)
	f.options.SkipBadParts = true
	check := f.step("check", func(c *call) {
		if c.text == "bad" {
			c.send(failed("bad"))
			return
		}
		pass(c)
	})
	stamp := f.step("stamp", func(c *call) { c.send(passed(inline(identity(c.in.GetContext())))) })
	chain := f.chain(f.step("files", splitAt(";")), f.step("records", splitAt(",")), check, stamp)
	r, err := f.run(t.Context(), chain, message("a,bad;b"+strings.Repeat(",c", batchInputs)))
	if err != nil {
		t.Fatal(err)
	}
	equal(t, r.Count, batchInputs+3)
	for o := range r.Outcomes() {
		if o.Failure == nil {
			equal(t, textOf(o.Message.GetParts()[0]), identity(o.Message.GetContext()))
		}
	}
	equal(t, summarize(f.run(t.Context(), f.chain(stamp), message("whole"))), identity(nil))
}

func TestRefuseSplit(t *testing.T) {
	f := newFixture(t)
	f.options.RefuseSplit = true
	f.expect(f.chain(f.step("upper", upper)), "a", "A")
	f.expect(f.chain(f.step("split", splitAt(","))), "a", "failure: steps: the message was split, which only a receive location's steps may do")
}

func TestFailureHasItsStepAndPositions(t *testing.T) {
	for _, skips := range []bool{false, true} {
		f := newFixture(t)
		f.options.SkipBadParts = skips
		check := f.step("check", func(c *call) {
			r := failed("bad")
			r.Position = "record 3"
			c.send(r)
		})
		r, err := f.run(t.Context(), f.chain(f.step("split", splitAt(",")), check), message("a"))
		got, _ := errors.AsType[*Failure](err)
		if err == nil {
			only, _ := r.Only()
			got = only.Failure
		}
		want := Failure{Step: "step 2 (check)", Number: 2, Position: "part 1 (record 3 of the part)", Part: "part 1", Within: "record 3", Reason: "bad"}
		if !skips {
			want.Properties, want.Unexamined = map[string]string{}, true
		}
		if got == nil || !reflect.DeepEqual(*got, want) {
			t.Errorf("with SkipBadParts %v: got %#v (%v), want %#v", skips, got, err, want)
		}
	}
}
