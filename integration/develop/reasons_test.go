//go:build unix

package develop

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

func TestNewTestsRecordTheStepAndCode(t *testing.T) {
	m := testcluster.NewMachine(t)
	if err := os.CopyFS(m.Dir, os.DirFS("testdata/reasons")); err != nil {
		t.Fatal(err)
	}
	for test, want := range map[string]string{
		"converted/expected/_suspended/x.csv":    "step-failed: step 2 (transform)\n",
		"part/expected/_suspended/x-000002.json": "step-failed: step 2 (transform)\n",
		"other-step/expected/_suspended/x.csv":   "step-failed: step 2 (convert)\n",
	} {
		name, _, _ := strings.Cut(test, "/")
		file := filepath.Join(m.Dir, "tests", test)
		if err := os.WriteFile(file, []byte("step-failed: step 1 (transform)\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if report, _ := m.Try("test", "--run", name); !strings.Contains(report, "got:  "+want) {
			t.Errorf("%s: a failure of another step is not reported:\n%s", name, report)
		}
		m.Run("test", "--run", name, "--update")
		if got, err := os.ReadFile(file); string(got) != want {
			t.Errorf("%s: got %q, %v, want %q", name, got, err, want)
		}
		m.Run("test", "--run", name)
	}
}
