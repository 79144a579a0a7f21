package product

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const checkout = "../../.."

func TestVersionIsAReleaseOrADevelopmentVersion(t *testing.T) {
	// Adapters, Debian, RPM and Python all accept these two forms.
	if !regexp.MustCompile(`^\d+\.\d+\.\d+(-dev)?$`).MatchString(Version) {
		t.Errorf("got %q, want X.Y.Z or X.Y.Z-dev", Version)
	}
}

// The Python SDK is installed from its own directory, so it cannot read the Go source.
func TestPythonSDKHasTheSameVersion(t *testing.T) {
	wantLine(t, filepath.Join(checkout, "sdk/python/pyproject.toml"), `version = "`+Version+`"`)
}

func TestBundledPluginsHaveTheSameVersion(t *testing.T) {
	mains, err := filepath.Glob(filepath.Join(checkout, "plugins/*/main.go"))
	if err != nil || len(mains) == 0 {
		t.Fatalf("no plugins found: %v", err)
	}
	for _, main := range mains {
		wantLine(t, main, "var version = product.Version")
	}
}

func wantLine(t *testing.T, file, want string) {
	t.Helper()
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(content)) {
		if strings.TrimSpace(line) == want {
			return
		}
	}
	t.Errorf("%s must have the line: %s", file, want)
}
