package queueserver

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/fairlead-io/fairlead/runtime/internal/bincopy"
)

// Program is the file name of the queue server executable, which is installed with the adapters.
const Program = "fairlead-queue-server"

// programPath returns the file to run. Until the program has worked once, that is whichever file is
// installed, so that an operator can repair it without restarting the node.
func (s *Server) programPath() (string, error) {
	if s.program != nil {
		return s.program.Path(), nil
	}
	return find(s.cfg.Dirs)
}

// saveProgram makes later starts use the version that is now at path.
func (s *Server) saveProgram(path string) {
	if s.cfg.Copies == nil {
		return
	}
	sum, err := bincopy.Checksum(path)
	if err != nil {
		return // the next report tries again
	}
	program := s.cfg.Copies.Save(path, sum)
	s.program = &program
}

// find returns the program's path.
func find(dirs []string) (string, error) {
	for _, dir := range dirs {
		path := filepath.Join(dir, Program+programSuffix)
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			return path, nil
		}
	}
	return "", fmt.Errorf("%s not found in node.adapter_dirs (%s); install it next to the adapters", Program, dirs)
}

// Installed returns an error if the program is not in any of dirs.
func Installed(dirs []string) error {
	_, err := find(dirs)
	return err
}
