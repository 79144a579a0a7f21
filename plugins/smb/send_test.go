package main

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestMessagesAreAppendedAndFilesKeepTheirTime(t *testing.T) {
	s := startSamba(t)
	send(t, s.with(map[string]any{"name": "log", "if_exists": "append"}), "one\n", "two\n", "three\n")
	if got, err := os.ReadFile(s.path("log")); string(got) != "one\ntwo\nthree\n" {
		t.Errorf("the file has %q, %v", got, err)
	}
	send(t, s.with(map[string]any{"name": "kept", "keep_time": true}), "x")
	info, err := os.Stat(s.path("kept"))
	if want := time.Date(2020, 2, 29, 1, 2, 3, 0, time.UTC); err != nil || !info.ModTime().Equal(want) {
		t.Errorf("the file has the time %v, %v, want %v", info.ModTime(), err, want)
	}
}

func TestExamineReportsConnection(t *testing.T) {
	s := startSamba(t)
	steps := adaptertest.Examine(t, adapter(), true, s.with(nil)).GetSteps()
	if len(steps) == 0 || !strings.Contains(steps[0].GetDetail(), s.Address(0)+" as "+s.Info["user"]) {
		t.Errorf("steps are %v", steps)
	}
}
