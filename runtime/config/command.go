package config

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/steps/commanddir"
)

// commandTimeout limits the run time of a program that prints a secret.
const commandTimeout = 10 * time.Second

// commandLine matches a program's name without a directory, followed by arguments.
var commandLine = regexp.MustCompile(`^` + commanddir.NamePattern + `( +[^\s]+)*$`)

// run runs a program from the command directory, without a shell, and returns its output.
func (o Resolver) run(ctx context.Context, line string) (string, error) {
	if o.CommandDir == "" {
		return "", errors.New("commands are disabled on this node; set secrets.command_dir in the node file to the directory that contains the program")
	}
	words := strings.Fields(line)
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	c := exec.CommandContext(ctx, filepath.Join(o.CommandDir, words[0]), words[1:]...)
	c.WaitDelay = time.Second
	out := &limitedBuffer{}
	c.Stdout = out
	err := c.Run()
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return "", fmt.Errorf("command %s timed out after %s", words[0], commandTimeout)
	case out.full:
		return "", fmt.Errorf("command %s printed more than 64 KiB", words[0])
	case err != nil: // omit output and arguments, which may be secret
		return "", fmt.Errorf("command %s in %s: %s; run it as the service user to see its output", words[0], o.CommandDir, plainError(err))
	}
	return out.text.String(), nil
}

// limitedBuffer stores at most as many bytes as a referenced file may have. The buffer is not
// embedded, because io.Copy would call its ReadFrom and exceed the limit.
type limitedBuffer struct {
	text bytes.Buffer
	full bool
}

// Write implements io.Writer.
func (b *limitedBuffer) Write(p []byte) (int, error) {
	if b.text.Len()+len(p) > maxReferenced {
		b.full = true
		return 0, errors.New("too much output")
	}
	return b.text.Write(p)
}
