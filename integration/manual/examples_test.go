package manual

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

var (
	hostsKey     = regexp.MustCompile(`(?m)^hosts:`)
	locationsKey = regexp.MustCompile(`(?m)^receive_locations:`)
	portsKey     = regexp.MustCompile(`(?m)^send_ports:`)
	hereDocument = regexp.MustCompile(`(?s)\.yaml <<'END'\n(.*?\n)END\n`)
)

// deployment returns the block's deployment if it is a complete one, with send ports, and with
// hosts unless it uses the default one.
func (b block) deployment() (string, bool) {
	code := b.code
	if match := hereDocument.FindStringSubmatch(code); match != nil {
		code = match[1]
	} else if b.language != "yaml" {
		return "", false
	}
	if locationsKey.MatchString(code) && !hostsKey.MatchString(code) && !strings.Contains(code, "host:") && strings.Count(code, "adapter:") > 1 {
		if !strings.Contains(code, "base_directory:") {
			code += "base_directory: /srv/example\n" // as fairlead dev would
		}
		return code, portsKey.MatchString(code)
	}
	return code, hostsKey.MatchString(code) && portsKey.MatchString(code)
}

// Every complete deployment must validate, and those in the README, the tutorial and the recipes
// must do so without warnings.
func TestExampleDeploymentsValidate(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	var files []string
	strict := map[string]bool{}
	for _, p := range allPages(t) {
		showcase := p.path == "README.md" || p.path == "docs/tutorial.md" ||
			strings.HasPrefix(p.path, "docs/recipes/") && p.path != "docs/recipes/README.md"
		before := len(files)
		for _, b := range p.blocks {
			deployment, ok := b.deployment()
			if !ok {
				continue
			}
			// The name and the padding make errors point to the line in the page.
			file := fmt.Sprintf("%s.%d.yaml", strings.ReplaceAll(p.path, "/", "_"), b.line)
			if err := os.WriteFile(filepath.Join(dir, file), []byte(strings.Repeat("\n", b.line)+deployment), 0o600); err != nil {
				t.Fatal(err)
			}
			files, strict[file] = append(files, file), showcase
		}
		if showcase && len(files) == before {
			t.Errorf("%s has no complete deployment", p.path)
		}
	}

	// One run for all files starts each adapter only once.
	validate := exec.CommandContext(t.Context(), filepath.Join(testcluster.BinDir(t), "fairlead"), append([]string{"validate"}, files...)...)
	validate.Dir = dir
	out, err := validate.CombinedOutput()
	if err != nil {
		t.Fatalf("fairlead validate: %v\n%s", err, out)
	}
	for line := range strings.Lines(string(out)) {
		file, _, _ := strings.Cut(line, ":")
		isStrict, isFile := strict[file]
		if strings.Contains(strings.ToLower(line), "warning") && (isStrict || !isFile) {
			t.Error(line)
		}
	}
}
