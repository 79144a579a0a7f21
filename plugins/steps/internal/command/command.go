// Package command provides the command step, which runs a program from the node's command
// directory once for each message.
package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/steps/commanddir"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/program"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/repeats"
	"github.com/fairlead-io/fairlead/sdk"
)

// Step returns the command step.
func Step() sdk.StepType {
	return sdk.NewStep(sdk.StepInfo{
		Name:    "command",
		Summary: "Runs a program from the node's command directory on each message.",
		Context: []string{propertyPrefix},
	}, open)
}

type step struct {
	settings
	commandDir string
	workDir    *program.WorkDir
	slots      program.Slots
}

var _ sdk.StepWarner = (*step)(nil)

func open(_ context.Context, s settings, env sdk.StepEnv) (sdk.Step, error) {
	if _, err := commanddir.Find(env.CommandDir, s.Run[0]); err != nil {
		return nil, err
	}
	dir := &program.WorkDir{Files: env.Files}
	if _, err := dir.Ensure(); err != nil {
		return nil, err
	}
	return &step{settings: s, commandDir: env.CommandDir, workDir: dir, slots: make(program.Slots, cmp.Or(s.MaxProcesses, runtime.NumCPU()))}, nil
}

// Warnings reports a program that was removed after the step was opened.
func (s *step) Warnings(time.Time) []string {
	if _, err := commanddir.Find(s.commandDir, s.Run[0]); err != nil {
		return []string{err.Error()}
	}
	return nil
}

// Close removes the working directory.
func (s *step) Close() error { return s.workDir.Close() }

// Process implements [sdk.Step].
func (s *step) Process(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	return s.slots.Do(ctx, s.overloaded(), func() error { return s.process(ctx, in, out) })
}

func (s *step) overloaded() error {
	return sdk.Busy(fmt.Errorf("timed out after waiting for other runs of %s to finish; raise max_processes or the step's timeout", s.Run[0]))
}

func (s *step) process(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	files, err := newScratch(in, out)
	if err != nil {
		return err
	}
	defer files.close()
	diagnostics := &program.Tail{}
	exit, err := s.execute(ctx, in, files, diagnostics)
	if err != nil {
		return err
	}
	status := fmt.Sprintf("%s exited with code %d", s.Run[0], exit.ExitCode())
	switch code := exit.ExitCode(); {
	case !exit.Exited():
		return diagnostics.Explain(fmt.Sprintf("%s was terminated (%v)", s.Run[0], exit))
	case slices.Contains(s.successCodes(), code):
		return s.collect(files, diagnostics, repeats.NewGuard(in), out)
	case slices.Contains(s.DropCodes, code):
		out.Drop(diagnostics.Explain(status).Error())
		return nil
	case slices.Contains(s.retryCodes(), code):
		return sdk.Busy(diagnostics.Explain(status))
	}
	return diagnostics.Explain(status)
}

// execute runs the program on one message, within the limits.
func (s *step) execute(ctx context.Context, in *sdk.StepInput, files *scratch, diagnostics io.Writer) (*os.ProcessState, error) {
	path, err := commanddir.Find(s.commandDir, s.Run[0])
	if err != nil {
		return nil, sdk.Busy(err)
	}
	cmd := exec.Command(path, s.Run[1:]...)
	cmd.Env = environment(s.Env, files)
	if cmd.Dir, err = s.workDir.Ensure(); err != nil {
		return nil, sdk.Busy(err)
	}
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	std := program.Options{In: in.Content, Out: diagnostics, Err: diagnostics}
	switch s.Output {
	case outputContent:
		std.Out = program.LimitWriter(files.stdout, s.MaxOutput, s.tooLarge())
	case outputParts:
		watcher.Go(func() { cancel(s.watchParts(ctx, files.parts())) })
	}
	return program.Run(ctx, cmd, std, files.mark())
}

func (s *step) tooLarge() error {
	return fmt.Errorf("%s wrote more than %d bytes; raise max_output if that is expected", s.Run[0], s.MaxOutput)
}

// collect passes on what a successful program has produced.
func (s *step) collect(files *scratch, diagnostics *program.Tail, guard *repeats.Guard, out *sdk.StepOutput) error {
	r, err := readResult(files.result())
	if err != nil {
		return fmt.Errorf("%s: %w", s.Run[0], err)
	}
	for name, value := range prefixed(r.Properties) {
		out.Set(name, value)
	}
	if s.Output == outputParts {
		return s.collectParts(files.parts(), r, diagnostics, guard, out)
	}
	if !isEmptyDir(files.parts()) || len(r.Parts) > 0 {
		return fmt.Errorf("%s produced parts, which would be lost; set output: parts", s.Run[0])
	}
	out.Rename(r.Name)
	switch {
	case s.Output == outputNone && r.ContentType != "":
		return errors.New(s.Run[0] + " set content_type, which needs output: content")
	case s.Output == outputNone:
		return nil
	}
	if err := guard.CheckFile(files.stdout.Name()); err != nil {
		return err
	}
	n, err := program.CopyFile(out.Replace(r.ContentType), files.stdout.Name())
	if err == nil && n == 0 && !s.AllowEmpty {
		return diagnostics.Explain(s.Run[0] + " wrote nothing to standard output; set output: none if it only checks the message, or fix the program")
	}
	return err
}
