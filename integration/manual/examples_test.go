package manual

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	hostsKey     = regexp.MustCompile(`(?m)^hosts:`)
	portsKey     = regexp.MustCompile(`(?m)^send_ports:`)
	hereDocument = regexp.MustCompile(`(?s)\.yaml <<'END'\n(.*?\n)END\n`)
)

// deployment returns the block's deployment if it is a complete one, with hosts and send ports.
func (b block) deployment() (string, bool) {
	code := b.code
	if match := hereDocument.FindStringSubmatch(code); match != nil {
		code = match[1]
	} else if b.language != "yaml" {
		return "", false
	}
	return code, hostsKey.MatchString(code) && portsKey.MatchString(code)
}

// Every complete deployment must validate, and those in the README, the tutorial and the recipes
// must do so without warnings.
func TestExampleDeploymentsValidate(t *testing.T) {
	fairlead := filepath.Join(binDir(t), "fairlead")
	for _, p := range allPages(t) {
		showcase := p.path == "README.md" || p.path == "docs/tutorial.md" ||
			strings.HasPrefix(p.path, "docs/recipes/") && p.path != "docs/recipes/README.md"
		found := false
		for _, b := range p.blocks {
			deployment, ok := b.deployment()
			if !ok {
				continue
			}
			found = true
			t.Run(fmt.Sprintf("%s:%d", p.path, b.line), func(t *testing.T) {
				validate := exec.CommandContext(t.Context(), fairlead, "validate", "-")
				validate.Stdin = strings.NewReader(deployment)
				out, err := validate.CombinedOutput()
				if err != nil || showcase && strings.Contains(strings.ToLower(string(out)), "warning") {
					t.Errorf("fairlead validate: %v\n%s", err, out)
				}
			})
		}
		if showcase && !found {
			t.Errorf("%s has no complete deployment", p.path)
		}
	}
}
