package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestOnlyARenamedFileSkipsTheWritePause(t *testing.T) {
	rename := func(t *testing.T, dir string) {
		t.Helper()
		succeed(t, os.Rename(write(t, dir, "a.part", "header\n"), filepath.Join(dir, "a.csv")))
	}
	appendLine := func(t *testing.T, dir string) {
		t.Helper()
		file, err := os.OpenFile(filepath.Join(dir, "a.csv"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
		succeed(t, err)
		_, err = file.WriteString("line\n")
		succeed(t, err)
		succeed(t, file.Close())
	}
	chmod := func(t *testing.T, dir string) { succeed(t, os.Chmod(filepath.Join(dir, "a.csv"), 0o640)) }
	remove := func(t *testing.T, dir string) { succeed(t, os.Remove(filepath.Join(dir, "a.csv"))) }
	create := func(t *testing.T, dir string) { write(t, dir, "a.csv", "") }
	type steps = []func(*testing.T, string)
	for name, c := range map[string]struct {
		steps steps
		wait  time.Duration
	}{
		"renamed":              {steps{rename}, 2 * time.Second},
		"renamed twice":        {steps{rename, rename}, 2 * time.Second},
		"replaced by a script": {steps{appendLine, remove, rename}, 30 * time.Second},
		"edited with sed -i":   {steps{appendLine, rename}, 30 * time.Second},
		"appended to":          {steps{appendLine}, 30 * time.Second},
		"mode changed":         {steps{appendLine, chmod}, 30 * time.Second},
		"renamed, appended":    {steps{rename, appendLine}, 30 * time.Second},
		"name reused":          {steps{rename, remove, create}, 30 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			source := newSource(t, dir, nil)
			list(t, source)
			for _, step := range c.steps {
				step(t, dir)
			}
			if got := one(t, source).StableFor; got != c.wait {
				t.Errorf("the file waits for %v, want %v", got, c.wait)
			}
		})
	}
}

// changedEarlier is a file whose change time is older than it really is.
type changedEarlier struct {
	fs.FileInfo
	by time.Duration
}

func (c changedEarlier) Sys() any {
	stat := *c.FileInfo.Sys().(*syscall.Stat_t)
	stat.Ctim = syscall.NsecToTimespec(stat.Ctim.Nano() - c.by.Nanoseconds())
	return &stat
}

func TestLocalBacklogDoesNotWaitAgain(t *testing.T) {
	path := write(t, t.TempDir(), "a.csv", "order")
	touch(t, path, time.Now().Add(-time.Hour)) // as cp -p does
	info, err := os.Lstat(path)
	succeed(t, err)
	var writers writerDetector
	if writers.isComplete(path, info) {
		t.Error("a new file with an old modification time counts as complete")
	}
	if !writers.isComplete(path, changedEarlier{info, defaultWritePause}) {
		t.Error("a file that has not changed for the whole pause does not count as complete")
	}
}

func TestWriteThatOverflowsTheEventQueueIsNotMissed(t *testing.T) {
	dir := t.TempDir()
	source := newSource(t, dir, map[string]any{"pattern": "*.csv"})
	list(t, source)
	succeed(t, os.Rename(write(t, dir, "a.part", "header"), filepath.Join(dir, "a.csv")))
	limit, err := strconv.Atoi(strings.TrimSpace(read(t, "/proc/sys/fs/inotify/max_queued_events")))
	succeed(t, err)
	noise := write(t, dir, "noise", "")
	for range limit / 2 {
		succeed(t, errors.Join(os.Rename(noise, noise+"2"), os.Rename(noise+"2", noise)))
	}
	write(t, dir, "a.csv", "header, line")
	if got := one(t, source).StableFor; got != defaultWritePause {
		t.Errorf("the file waits for %v, want %v", got, defaultWritePause)
	}
}

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
