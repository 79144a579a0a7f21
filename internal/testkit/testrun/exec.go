package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/solo"
)

// execCommand is the argument with which go test calls this program to start each test binary.
const execCommand = "exec"

// execPlan tells those calls about the job.
type execPlan struct {
	Job, Root string
	Round     solo.Round
	// Filters has the flags for each package's test binary. The flags of go test itself would apply to
	// all packages, which have tests of the same name.
	Filters map[string][]string
}

// execFlag saves a job's plan and returns the flag that makes go test use it.
func execFlag(results string, j job) (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	root, err := os.Getwd()
	if err != nil {
		return "", err
	}
	filters := map[string][]string{}
	for _, dir := range j.dirs {
		filters[dir] = slices.Concat(filter("run", namesIn(dir, j.run)), filter("skip", namesIn(dir, j.skip)))
	}
	plan, err := json.Marshal(execPlan{Job: j.name, Root: root, Round: j.round, Filters: filters})
	if err != nil {
		return "", err
	}
	file := filepath.Join(root, results, "plan")
	return fmt.Sprintf(`-exec="%s" %s "%s"`, self, execCommand, file), os.WriteFile(file, plan, 0o644)
}

// execTest runs a test binary with its package's filter, and returns an exit status.
func execTest(planFile string, command []string) int {
	if err := runTestBinary(planFile, command); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

func runTestBinary(planFile string, command []string) error {
	var plan execPlan
	text, err := os.ReadFile(planFile)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, &plan); err != nil {
		return err
	}
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	dir = filepath.ToSlash(strings.TrimPrefix(dir, plan.Root+string(filepath.Separator)))
	cmd := exec.Command(command[0], slices.Concat(command[1:], plan.Filters[dir])...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	// Only the race detector needs cgo. Programs that tests build share make's compiled packages.
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", solo.Env+"="+string(plan.Round))
	cmd.Env = slices.DeleteFunc(cmd.Env, func(v string) bool { return v == toolchainGC })
	start := time.Now()
	exit := runInSession(cmd)
	if cmd.ProcessState == nil {
		return exit // it did not start
	}
	times, err := os.OpenFile(filepath.Join(filepath.Dir(planFile), "times.txt"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return errors.Join(exit, err)
	}
	cpu := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	_, err = fmt.Fprintf(times, "%6.1fs elapsed %6.1fs CPU  %-15s %s\n", time.Since(start).Seconds(), cpu.Seconds(), plan.Job, dir)
	return errors.Join(exit, err, times.Close())
}

// filter returns the flag -run or -skip for exactly these tests and their subtests, or nothing without tests.
func filter(flag string, tests []string) []string {
	if len(tests) == 0 {
		return nil
	}
	alternatives := make([]string, len(tests))
	for i, name := range tests {
		alternatives[i] = "^" + strings.ReplaceAll(regexp.QuoteMeta(name), "/", "$/^") + "$"
	}
	return []string{"-test." + flag + "=" + strings.Join(alternatives, "|")}
}
