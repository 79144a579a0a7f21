package python

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/authoring/adaptercase"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

func TestStagingExamplePassesKit(t *testing.T) {
	t.Parallel()
	dir := sdk(t)
	path := filepath.Join(t.TempDir(), "fairlead-adapter-dropfolder")
	python(t, dir, "-m", "fairlead_sdk", "examples/dropfolder.py", "-o", path)
	c, err := adaptercase.Load(filepath.Join(dir, "examples", "dropfolder.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	binary := handler.Inspect(t.Context(), path, nil)
	if binary.Err != nil {
		t.Fatal(binary.Err)
	}
	_, send := c.Checks(binary)
	for _, check := range send {
		t.Run(check.Name, func(t *testing.T) {
			t.Parallel()
			if o := check.Try(t.Context()); len(o.Problems) > 0 || strings.Contains(o.Skipped, "does not stage") {
				t.Errorf("%s%s\n%s\nlog:\n%s", o.Skipped, strings.Join(o.Problems, "\n"), o.Duty, strings.Join(o.Log, "\n"))
			}
		})
	}
}
