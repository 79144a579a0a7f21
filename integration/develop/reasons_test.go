//go:build unix

package develop

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

func TestReasonsRecordedByARelease(t *testing.T) {
	m := testcluster.NewMachine(t)
	if err := os.CopyFS(m.Dir, os.DirFS("testdata/reasons-0.6.0")); err != nil {
		t.Fatal(err)
	}
	m.Run("test")

	for part, passes := range map[string]bool{
		"line 3, column 1":                     true,
		"mn 1: the program failed: cannot add": true,
		"record 2: the program failed":         true,
		"line 1, column 1: the program failed": false,
		"record 1":                             false,
		"the program failed: cannot subtract":  false,
	} {
		if err := os.WriteFile(filepath.Join(m.Dir, "tests/lines/expected/_suspended/x.jsonl"), []byte(part), 0o600); err != nil {
			t.Fatal(err)
		}
		report, err := m.Try("test", "--run", "lines")
		if passes && err != nil || !passes && !strings.Contains(report, "different reason") {
			t.Errorf("%q: got %v, %s", part, err, report)
		}
	}
}
