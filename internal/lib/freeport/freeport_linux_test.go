package freeport

import (
	"context"
	"net"
	"os/exec"
	"sync"
	"testing"
)

func TestPortIsUsableWhileProcessesStart(t *testing.T) {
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
	for range 500 {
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
