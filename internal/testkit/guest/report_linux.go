package guest

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/solo"
)

var (
	switchLine = regexp.MustCompile(`^=== (?:RUN|NAME|CONT) +(\S+)`)
	logLine    = regexp.MustCompile(`^\s+\S+\.go:\d+: (.*)`)
	skipLine   = regexp.MustCompile(`^\s*--- SKIP: (\S+)`)
)

// report gives a test the outcome of its run in the guest. It repeats each skip with its reason, so
// that the rules for skips also apply to subtests in there.
func report(t *testing.T, output string) {
	t.Helper()
	t.Log(strings.ReplaceAll("\n"+strings.TrimSpace(output), "\n", "\n| "))
	if !strings.Contains(output, "\nPASS\n") {
		t.Fatal("the test failed in the guest, or did not finish")
	}
	if strings.Contains(output, " "+solo.Attr+" "+solo.TimedOut+"\n") {
		solo.Retry(t, errors.New("a wait timed out in the guest"))
	}
	var current string
	reasons := map[string]string{}
	for line := range strings.Lines(output) {
		if m := switchLine.FindStringSubmatch(line); m != nil {
			current = m[1]
		} else if m := logLine.FindStringSubmatch(line); m != nil {
			reasons[current] = m[1]
		} else if m := skipLine.FindStringSubmatch(line); m != nil {
			if m[1] == t.Name() {
				t.Skip(reasons[m[1]])
			}
			if subtest, ok := strings.CutPrefix(m[1], t.Name()+"/"); ok {
				t.Run(subtest, func(t *testing.T) { t.Skip(reasons[m[1]]) })
			}
		}
	}
	if !strings.Contains(output, "--- PASS: "+t.Name()+" ") {
		t.Fatal("the test did not run in the guest")
	}
}
