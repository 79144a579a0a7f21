package confine

import (
	"os/exec"
	"path/filepath"
	"testing"
)

func TestCheckFollowsJunctions(t *testing.T) {
	own, foreign := t.TempDir(), t.TempDir()
	junction := filepath.Join(own, "link")
	if out, err := exec.CommandContext(t.Context(), "cmd", "/c", "mklink", "/J", junction, foreign).CombinedOutput(); err != nil {
		t.Fatalf("mklink: %v: %s", err, out)
	}
	if Check([]string{own}, junction) == nil {
		t.Error("a junction out of the granted directory was accepted")
	}
	if err := Check([]string{own, foreign}, junction); err != nil {
		t.Error(err)
	}
}
