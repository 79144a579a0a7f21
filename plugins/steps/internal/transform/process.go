package transform

import (
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

var (
	errCrashed = errors.New("the worker process crashed")
	// outOfMemory matches the Go runtime's fatal errors.
	outOfMemory = regexp.MustCompile(`out of memory|cannot allocate memory|stack overflow`)
)

// process is the plugin's end of a worker.
type process struct {
	setup   setup
	cmd     *exec.Cmd
	encoder *gob.Encoder
	decoder *gob.Decoder
	stderr  head
	ready   bool

	input, output []byte // reused buffers
}

func startProcess(c setup) (*process, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	p := &process{setup: c, cmd: exec.Command(self, workerArgument, strconv.Itoa(os.Getpid())), input: make([]byte, chunkBytes)}
	if runtime.GOOS == "linux" {
		p.cmd.Path = "/proc/self/exe" // an upgrade may have replaced the file
	}
	// In a build with cgo, each thread's own malloc arena would count toward the memory limit.
	p.cmd.Env, p.cmd.Stderr = append(os.Environ(), "GOMAXPROCS=2", "GOTRACEBACK=none", "MALLOC_ARENA_MAX=1"), &p.stderr
	stdin, err := p.cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	stdout, err := p.cmd.StdoutPipe()
	if err != nil {
		stdin.Close()
		return nil, err
	}
	p.encoder, p.decoder = gob.NewEncoder(stdin), gob.NewDecoder(stdout)
	return p, p.cmd.Start()
}

func (p *process) kill() { _ = p.cmd.Process.Kill() }

func (p *process) stop() {
	p.kill()
	_ = p.cmd.Wait() // explainExit reads the result
}

// run returns a job's last reply. After an error, the worker cannot be used again.
func (p *process) run(j job, content *io.SectionReader, output io.Writer) (r reply, err error) {
	if !p.ready && (p.encoder.Encode(p.setup) != nil || p.decoder.Decode(&p.ready) != nil) {
		return r, errCrashed
	}
	if j.Head, err = p.readChunk(content); err == nil {
		err = p.send(j)
	}
	for err == nil && !r.Done {
		announced := r.Error
		if r = (reply{Output: p.output[:0]}); p.decoder.Decode(&r) != nil {
			if announced != nil {
				return reply{Error: announced, Retire: true}, nil
			}
			return r, errCrashed
		}
		if p.output = r.Output; len(r.Output) > 0 {
			_, err = output.Write(r.Output)
		}
		if err == nil && r.More {
			var chunk []byte
			if chunk, err = p.readChunk(content); err == nil {
				err = p.send(chunk)
			}
		}
	}
	return r, err
}

func (p *process) readChunk(content io.Reader) ([]byte, error) {
	n, err := content.Read(p.input)
	if errors.Is(err, io.EOF) {
		err = nil // the worker knows the size
	}
	return p.input[:n], err
}

func (p *process) send(v any) error {
	if p.encoder.Encode(v) != nil {
		return errCrashed
	}
	return nil
}

// explainExit reports why a stopped worker did not answer.
func (p *process) explainExit() error {
	line, _, _ := strings.Cut(string(p.stderr), "\n")
	memory := fmt.Errorf("the program exceeded the memory limit of %d MiB; process one record at a time with input: lines or array, or raise max_memory", p.setup.MaxMemory>>20)
	switch code := p.cmd.ProcessState.ExitCode(); {
	case !p.ready:
		return sdk.Busy(fmt.Errorf("the worker process did not start (%v): %s", p.cmd.ProcessState, line))
	case code == exitTimeout:
		return at(line, fmt.Errorf("the program ran for more than %v on one record; check it for an endless loop, or raise record_timeout", p.setup.RecordTimeout))
	case code == exitMemory:
		return at(line, memory)
	case outOfMemory.Match(p.stderr):
		return memory
	}
	return fmt.Errorf("%w (%s); check the node's free memory", errCrashed, strings.TrimSpace(p.cmd.ProcessState.String()+" "+line))
}

// head keeps the first KiB that is written to it.
type head []byte

func (h *head) Write(b []byte) (int, error) {
	*h = append(*h, b[:min(len(b), 1024-len(*h))]...)
	return len(b), nil
}
