package configs_test

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// promtoolOf returns the path of promtool, or skips the test.
func promtoolOf(t *testing.T) string {
	t.Helper()
	promtool, err := exec.LookPath("promtool")
	if err != nil { // where `make servers` unpacks it
		promtool, err = exec.LookPath(filepath.Join(cmp.Or(os.Getenv("SERVERS_ROOT"), "/opt/test-servers"), "usr/bin/promtool"))
	}
	if err != nil {
		t.Skip("needs promtool (Debian: prometheus)")
	}
	return promtool
}

// promtool validates the rules and tests how they respond to planned work and to each failure.
func TestAlertRules(t *testing.T) {
	promtool := promtoolOf(t)
	for _, args := range [][]string{
		{"check", "rules", "alerts.yml"},
		{"test", "rules", "alerts_test.yml"},
	} {
		cmd := exec.CommandContext(t.Context(), promtool, args...)
		cmd.Dir = "prometheus"
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("promtool %v: %v\n%s", args, err, out)
		}
	}
}
