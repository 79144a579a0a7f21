//go:build linux

package main

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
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
