package procscan

import (
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
)

func TestParseStat(t *testing.T) {
	upToEnvEnd := strings.Repeat(" 1", 41)
	for text, want := range map[string]Process{
		"":                  {},
		"7 (a) D (b) S 2 3": {pid: 7, Name: "a) D (b", State: "S", Parent: 2, Group: 3},
		"7 (a) R 2 3 0 0 0 4" + upToEnvEnd + " 0 1":       {pid: 7, Name: "a", State: "R", Parent: 2, Group: 3, Exiting: true, NoEnvironment: true},
		"7 (a) I 2 0 0 0 0 2097152" + upToEnvEnd + " 9 0": {pid: 7, Name: "a", State: "I", Parent: 2, KernelThread: true},
	} {
		if got := parseStat(7, []byte(text)); got != want {
			t.Errorf("%q: got %+v, want %+v", text, got, want)
		}
	}
}

func TestFindsThisProcess(t *testing.T) {
	self := os.Getpid()
	if pids, err := PIDs(); err != nil || !slices.Contains(pids, self) {
		t.Errorf("PIDs: got %v, %v, want a list with %d", pids, err, self)
	}
	if ids, err := Threads(self); err != nil || !slices.Contains(ids, self) {
		t.Errorf("Threads: got %v, %v, want a list with %d", ids, err, self)
	}
	if p := Stat(self); !p.Alive() || p.Parent != os.Getppid() || p.Group != syscall.Getpgrp() || p.NoEnvironment {
		t.Errorf("Stat: got %+v", p)
	}
	if Stat(-1).Alive() {
		t.Error("a process that does not exist is alive")
	}
}

func TestEnvironSkipsABlockedProcess(t *testing.T) {
	for state, want := range map[string]bool{"S": true, "D": false} {
		if got := len(Process{pid: os.Getpid(), State: state}.Environ()) > 0; got != want {
			t.Errorf("state %s: environment read: got %t, want %t", state, got, want)
		}
	}
}
