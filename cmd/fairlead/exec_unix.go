//go:build unix

package main

import (
	"fmt"
	"os"
	"syscall"
)

// execProgram replaces this process with another program, which keeps the process ID and therefore
// receives the signals sent to this process.
func execProgram(program string, args []string) error {
	return fmt.Errorf("start %s: %w", program, syscall.Exec(program, args, os.Environ()))
}
