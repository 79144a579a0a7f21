package xmlsteps

import (
	"bufio"
	"bytes"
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
	workerMessages = 2000
	// A larger message gets its own process, which returns the memory afterward.
	maxWorkerBytes    = 1 << 20
	maxWorkerOutput   = 4 << 20
	workerIdleTimeout = 10 * time.Second
)

// worker is an xmllint or xsltproc process that compiles its files once, and then takes one message at a time.
// Its arguments repeat the name of a named pipe. That name is random, so that no message can forge a verdict.
type worker struct {
	pipe, name  string
	diagnostics *bufio.Scanner
	left        int
	alive       context.Context
	stop        func()

	// xsltproc prints no verdict, so each message is followed by end, a missing file that it reports.
	end            string
	output, stdout *os.File // the two ends of a pipe
}

func startWorker(t *tool) (*worker, error) {
	dir, err := t.dir.Ensure()
	if err != nil {
		return nil, err
	}
	w := &worker{name: "../xml-" + rand.Text(), end: rand.Text(), left: workerMessages}
	w.pipe = filepath.Join(dir, w.name)
	if err := makePipe(w.pipe); err != nil {
		return nil, err
	}
	inputs := []string{w.name}
	if t.args[0] == "xsltproc" {
		inputs = append(inputs, w.end)
		if w.output, w.stdout, err = os.Pipe(); err != nil {
			return nil, errors.Join(err, os.Remove(w.pipe))
		}
	}
	diagnostics, stderr := io.Pipe()
	alive, cancel := context.WithCancel(context.Background())
	exited := make(chan struct{})
	w.diagnostics, w.alive = bufio.NewScanner(diagnostics), alive
	w.stop = func() {
		cancel()
		diagnostics.Close()
		<-exited
	}
	go func() {
		defer close(exited)
		args := slices.Concat(t.args[:len(t.args)-1], slices.Repeat(inputs, workerMessages))
		_, _ = run(alive, dir, args, program.Options{In: strings.NewReader(""), Out: io.Discard, OutFile: w.stdout, Err: stderr, MaxMemory: t.maxMemory})
		cancel()
		stderr.Close()
		w.output.Close()
		w.stdout.Close()
		_ = os.Remove(w.pipe) // the node removes the rest when the plugin ends
	}()
	return w, nil
}

// ask sends a message to a worker, and reports whether receive got a complete answer. Otherwise, the message
// needs its own process, so that it is never blamed for a failure that another message may have caused.
func (t *tool) ask(ctx context.Context, m *message, receive func(*worker) bool) bool {
	if m.size > maxWorkerBytes {
		return false
	}
	w, ok := t.workers.Take()
	if !ok {
		var err error
		if w, err = startWorker(t); err != nil {
			return false
		}
	}
	keepAlive := context.AfterFunc(ctx, w.stop)
	sent := make(chan error, 1)
	go func() { sent <- w.send(m) }()
	answered := receive(w)
	if w.left--; !keepAlive() || !answered || w.left == 0 {
		w.stop()
	} else {
		defer t.workers.Put(w)
	}
	return <-sent == nil && answered
}

// send polls, because nothing could interrupt a blocking open if the worker has exited.
func (w *worker) send(m *message) error {
	for {
		pipe, err := os.OpenFile(w.pipe, os.O_WRONLY|syscall.O_NONBLOCK, 0)
		if err == nil {
			defer pipe.Close()
			_, err = io.Copy(pipe, m.reader())
			return err
		} else if !errors.Is(err, syscall.ENXIO) || !pause.For(w.alive, time.Millisecond) {
			w.stop()
			return err
		}
	}
}

// beforeVerdict matches the diagnostics after which xmllint continues with a message.
var beforeVerdict = regexp.MustCompile(`^:\d+: (element \S+ )?(Schemas validity|\w+ warning|namespace error)`)

func (w *worker) verdict(t *tool) (decided bool, _ error) {
	var diagnostics head
	for count := 0; count <= maxErrors && w.diagnostics.Scan(); {
		line, isAboutMessage := strings.CutPrefix(w.diagnostics.Text(), w.name)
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

// result returns xsltproc's output for a message. quiet means that there were no diagnostics.
func (w *worker) result() (output []byte, quiet, answered bool) {
	marker := []byte(rand.Text())
	read := make(chan []byte, 1)
	go func() { read <- w.readUntil(marker) }()
	quiet = true
	// After a syntax error, xsltproc may read the rest of the message as the next one.
	for w.diagnostics.Scan() && w.diagnostics.Text() != "unable to parse "+w.name {
		line := w.diagnostics.Text()
		quiet = quiet && strings.Contains(line, w.end)
		if line == "unable to parse "+w.end {
			_, _ = w.stdout.Write(marker) // it follows the output; if it fails, so does the read
			output = <-read
			return output, quiet, output != nil
		}
	}
	w.stop()
	return <-read, false, false
}

// readUntil returns the output before marker. If it cannot, it stops the worker and returns nil.
func (w *worker) readUntil(marker []byte) []byte {
	var output []byte
	for !bytes.HasSuffix(output, marker) {
		output = slices.Grow(output, 4096)
		n, err := w.output.Read(output[len(output):cap(output)])
		if output = output[:len(output)+n]; err != nil || len(output) > maxWorkerOutput {
			w.stop()
			return nil
		}
	}
	return bytes.TrimSuffix(output, marker)
}
