package testcluster

import (
	"fmt"
	"os/exec"
	"strings"
)

// RunTool runs a program with a script on its standard input.
func RunTool(cmd *exec.Cmd, script string) error {
	cmd.Stdin = strings.NewReader(script)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd.Path, err, out)
	}
	return nil
}
