//go:build linux

package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

func TestShareErrorsDoNotUseAttempts(t *testing.T) {
	for name, c := range map[string]struct {
		errno syscall.Errno
		later bool
	}{
		"another program holds the file": {syscall.EBUSY, true},
		"the share is unreachable":       {syscall.EIO, true},
		"its server does not answer":     {syscall.ETIMEDOUT, true},
		"its server has restarted":       {syscall.ESTALE, true},
		"the user may not read":          {syscall.EACCES, false},
	} {
		t.Run(name, func(t *testing.T) {
			share := newShare(t, quirks{refuses: c.errno})
			write(t, share.server, "a.csv", "1")
			s := newSource(t, share.mount, nil)
			if _, err := s.Open(t.Context(), one(t, s)); err == nil || sdk.IsBusy(err) != c.later {
				t.Errorf("open: %v, left for later: %t, want %t", err, sdk.IsBusy(err), c.later)
			}
		})
	}
}

// A rename that the share has not answered may have happened, so it is no refusal of the message.
func TestRenameDuringAnOutageIsInterrupted(t *testing.T) {
	for errno, outage := range map[syscall.Errno]bool{syscall.EHOSTDOWN: true, syscall.ESTALE: true, syscall.EIO: true, syscall.ENAMETOOLONG: false} {
		dir := t.TempDir()
		p, err := decode[sendProperties](t, map[string]any{"directory": dir, "name": "a.csv", "if_exists": "rename"})
		if err != nil {
			t.Fatal(err)
		}
		port := files.Port{Directory: p.Directory, Name: p.Name, Placement: p.Placement}
		s := files.NewSink(port, failingRename{newTarget(dir, quiet.Log), errno}, quiet)
		if err := s.Send(t.Context(), message(newID(t), "a.csv", "1")); err == nil || sdk.IsUnanswered(err) != outage {
			t.Errorf("%v: got %v, want an unanswered request: %t", errno, err, outage)
		}
	}
}

// failingRename is a port's file system whose renames to a.csv fail in the kernel.
type failingRename struct {
	*target
	errno syscall.Errno
}

func (f failingRename) Rename(ctx context.Context, from, to string, replace bool) error {
	if filepath.Base(to) != "a.csv" {
		return f.target.Rename(ctx, from, to, replace)
	}
	return pendingRename{to: to}.explain(&os.LinkError{Op: "rename", Old: from, New: to, Err: f.errno})
}

func TestLocalDiskErrorUsesAnAttempt(t *testing.T) {
	if isTransient(syscall.EIO, t.TempDir()) {
		t.Error("a local disk error is treated as an unreachable share")
	}
}

// Windows shares always reject these names, so retrying is pointless.
func TestInvalidWindowsNameIsExplained(t *testing.T) {
	for name, permanent := range map[string]bool{`order:7.edi`: true, `a?.edi`: true, "order-7.edi": false} {
		err := pendingRename{to: name}.explain(&os.LinkError{Op: "rename", Old: "x", New: name, Err: syscall.EINVAL})
		if sdk.IsPermanent(err) != permanent || strings.Contains(err.Error(), "Windows") != permanent {
			t.Errorf("%s: %v, want a permanent error that says why: %t", name, err, permanent)
		}
	}
}
