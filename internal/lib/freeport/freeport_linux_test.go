package freeport

import (
	"context"
	"net"
	"os"
	"os/exec"
	"sync"
	"testing"
)

func TestPortIsUsableWhileProcessesStart(t *testing.T) { takeWhileProcessesStart(t, 500) }

// A program starts its first process only once, so each round needs a new program.
func TestPortIsUsableWhileTheFirstProcessStarts(t *testing.T) {
	const inChild = "FAIRLEAD_FREEPORT_CHILD"
	if os.Getenv(inChild) != "" {
		takeWhileProcessesStart(t, 20)
		return
	}
	t.Setenv(inChild, "1")
	t.Setenv("GORACE", "atexit_sleep_ms=0")
	for range 200 {
		if out, err := exec.CommandContext(t.Context(), os.Args[0], "-test.run", t.Name()).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
}

func takeWhileProcessesStart(t *testing.T, times int) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var starting sync.WaitGroup
	defer starting.Wait()
	defer cancel()
	for range 2 {
		starting.Go(func() {
			for ctx.Err() == nil {
				_ = exec.CommandContext(ctx, "true").Run()
			}
		})
	}
	for range times {
		port, release, err := Take(1)
		if err != nil {
			t.Fatal(err)
		}
		l, err := net.Listen("tcp", address(port))
		if err != nil {
			t.Fatal(err)
		}
		l.Close()
		release()
	}
}
