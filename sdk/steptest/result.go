package steptest

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// result is all that a step returned for one input: any parts, and then the final result.
type result []*adapterpb.StepResult

func isPart(r *adapterpb.StepResult) bool {
	return r.GetKind() == adapterpb.StepResult_PART || r.GetKind() == adapterpb.StepResult_BAD_PART
}

func (r result) last() *adapterpb.StepResult     { return r[len(r)-1] }
func (r result) kind() adapterpb.StepResult_Kind { return r.last().GetKind() }

// problem returns the failure, the request for a retry, or the first bad part. It may be nil.
func (r result) problem() *adapterpb.StepResult {
	if r.kind() == adapterpb.StepResult_FAILED || r.kind() == adapterpb.StepResult_RETRY {
		return r.last()
	}
	for _, one := range r {
		if one.GetKind() == adapterpb.StepResult_BAD_PART {
			return one
		}
	}
	return nil
}

// crashed reports whether an SDK has turned a panic or an unexpected exception into a failure.
func (r result) crashed() bool {
	reason := r.last().GetReason()
	return strings.HasPrefix(reason, "the step panicked") || strings.HasPrefix(reason, "the step crashed")
}

func (r result) size() (n int64) {
	for _, one := range r {
		n += one.GetContent().GetSize()
	}
	return n
}

// lines describes the parts of a result that must be the same in every run. All failures count as
// equal: the runtime ignores the parts before a failure, and its reason may name a temporary file.
func (r result) lines(varies bool) (lines []string) {
	if r.kind() == adapterpb.StepResult_FAILED {
		return []string{"a failure"}
	}
	for _, one := range r {
		line := strings.ToLower(one.GetKind().String())
		if varies && one.GetKind() == adapterpb.StepResult_PASSED {
			return []string{fmt.Sprintf("%s with properties %q", line, slices.Sorted(maps.Keys(one.GetContext())))}
		}
		if c := one.GetContent(); c != nil {
			line += fmt.Sprintf(", %d bytes of type %q with SHA-256 %.8x", c.GetSize(), c.GetContentType(), c.GetSha256())
		}
		lines = append(lines, fmt.Sprintf("%s, name %q, position %q, properties %q", line, one.GetName(), one.GetPosition(), one.GetContext()))
	}
	return lines
}

// compare reports the first difference between two results for the same input.
func (d *driver) compare(in labeled, when string, got, want result) {
	d.Helper()
	g := got.lines(d.Varies)
	w := want.lines(d.Varies)
	for i := range min(len(g), len(w)) { // final results differ from parts, so unequal lengths show too
		if g[i] != w[i] {
			d.Errorf("%s: result %d differs %s: got %s; the first run had %s", in.label, i+1, when, g[i], w[i])
			if problem := got.problem(); problem != nil {
				d.Logf("reason: %s", problem.GetReason())
			}
			return
		}
	}
}

// verifyContent checks that content, which may be nil, matches its size and checksum.
func verifyContent(r *adapterpb.ProcessRequest, c *adapterpb.Part) error {
	if c == nil {
		return nil
	}
	var content io.Reader = bytes.NewReader(c.GetInline())
	if c.GetSpooled() != "" {
		f, err := os.Open(c.GetSpooled())
		if err != nil {
			return fmt.Errorf("read the step's output: %w", err)
		}
		defer f.Close()
		content = f
	} else if c.GetSize() > r.GetInlineMax() {
		return fmt.Errorf("the step returned %d bytes inline, but inline_max is %d", c.GetSize(), r.GetInlineMax())
	}
	sum := sha256.New()
	n, err := io.Copy(sum, content)
	if err != nil {
		return fmt.Errorf("read the step's output: %w", err)
	}
	if n != c.GetSize() || !bytes.Equal(sum.Sum(nil), c.GetSha256()) {
		return errors.New("the step's output does not match the size and checksum that it reported")
	}
	return nil
}
