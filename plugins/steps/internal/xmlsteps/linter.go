package xmlsteps

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/program"
)

const (
	linterMessages = 2000
	// A larger message gets its own process, which returns the memory afterward.
	maxLinterBytes    = 1 << 20
	linterIdleTimeout = 10 * time.Second
)

// linter is an xmllint process that compiles a schema once, and then validates one message at a time.
// Its arguments repeat the name of a named pipe. That name is random, so that no message can forge a verdict.
type linter struct {
	pipe, name  string
	diagnostics *bufio.Scanner
	left        int
	alive       context.Context
	stop        func()
}

func startLinter(t *tool) (*linter, error) {
	dir, err := t.dir.Ensure()
	if err != nil {
		return nil, err
	}
	l := &linter{name: "../xsd-" + rand.Text(), left: linterMessages}
	l.pipe = filepath.Join(dir, l.name)
	if err := makePipe(l.pipe); err != nil {
		return nil, err
	}
	diagnostics, stderr := io.Pipe()
	alive, cancel := context.WithCancel(context.Background())
	exited := make(chan struct{})
	l.diagnostics, l.alive = bufio.NewScanner(diagnostics), alive
	l.stop = func() {
		cancel()
		diagnostics.Close()
		<-exited
	}
	go func() {
		defer close(exited)
		args := slices.Concat(t.args[:len(t.args)-1], slices.Repeat([]string{l.name}, linterMessages))
		_, _ = run(alive, dir, args, program.Options{In: strings.NewReader(""), Out: io.Discard, Err: stderr, MaxMemory: t.maxMemory})
		cancel()
		stderr.Close()
		_ = os.Remove(l.pipe) // the node removes the rest when the plugin ends
	}()
	return l, nil
}

// lintShared returns the verdict of a linter. Without one, the message needs its own process, so that
// it is never blamed for a failure that another message may have caused.
func (t *tool) lintShared(ctx context.Context, m *message) (decided bool, err error) {
	if m.size > maxLinterBytes {
		return false, nil
	}
	l, ok := t.linters.Take()
	if !ok {
		if l, err = startLinter(t); err != nil {
			return false, nil
		}
	}
	keepAlive := context.AfterFunc(ctx, l.stop)
	sent := make(chan error, 1)
	go func() { sent <- l.send(m) }()
	decided, err = l.verdict(t)
	if l.left--; !keepAlive() || !decided || l.left == 0 {
		l.stop()
	} else {
		defer t.linters.Put(l)
	}
	return <-sent == nil && decided, err
}

// send polls, because nothing could interrupt a blocking open if xmllint has exited.
func (l *linter) send(m *message) error {
	for {
		pipe, err := os.OpenFile(l.pipe, os.O_WRONLY|syscall.O_NONBLOCK, 0)
		if err == nil {
			defer pipe.Close()
			_, err = io.Copy(pipe, m.reader())
			return err
		} else if !errors.Is(err, syscall.ENXIO) || !pause.For(l.alive, time.Millisecond) {
			l.stop()
			return err
		}
	}
}

// beforeVerdict matches the diagnostics after which xmllint continues with a message.
var beforeVerdict = regexp.MustCompile(`^:\d+: (element \S+ )?(Schemas validity|\w+ warning|namespace error)`)

func (l *linter) verdict(t *tool) (decided bool, _ error) {
	var diagnostics head
	for count := 0; count <= maxErrors && l.diagnostics.Scan(); {
		line, isAboutMessage := strings.CutPrefix(l.diagnostics.Text(), l.name)
		switch {
		case !isAboutMessage:
			_, _ = fmt.Fprintln(&diagnostics, line)
		case line == " validates":
			return true, nil
		case line == " fails to validate":
			return true, rejection{explain(t.bundle, t.failure, string(diagnostics)), string(diagnostics)}
		case beforeVerdict.MatchString(line):
			_, _ = fmt.Fprintln(&diagnostics, "-"+line)
			count++
		default:
			return false, nil
		}
	}
	return false, nil
}
