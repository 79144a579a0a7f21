// Package commanddir holds the rules for the programs that a deployment may run: those in the
// node's secrets.command_dir.
package commanddir

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
)

// NamePattern is a regular expression for the name of a program, without a directory.
const NamePattern = `[A-Za-z0-9][A-Za-z0-9._-]*`

var validName = regexp.MustCompile(`^` + NamePattern + `$`)

// Path returns the path of a program in dir, given its name or that path. The program need not
// exist.
func Path(dir, program string) (string, error) {
	if dir == "" {
		return "", fmt.Errorf("%s is not in a command directory; set secrets.command_dir in the node files, and put the program there", program)
	}
	name := filepath.Base(program)
	path := filepath.Join(dir, name)
	if program != name && program != path || !validName.MatchString(name) {
		return "", Missing(dir, program)
	}
	return path, nil
}

// Find is like Path, but the program must exist and be executable. On Windows, Find adds the
// program's extension.
func Find(dir, program string) (string, error) {
	path, err := Path(dir, program)
	if err != nil {
		return "", err
	}
	if path, err = exec.LookPath(path); err != nil {
		return "", fmt.Errorf("command %s is missing from %s or is not executable; put the program or a link to it there", program, dir)
	}
	return path, nil
}

// Missing returns the error for a program that is not in dir.
func Missing(dir, program string) error {
	return fmt.Errorf("%s is not in secrets.command_dir; put the program or a link to it into %s, and write only its name", program, dir)
}
