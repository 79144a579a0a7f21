//go:build amd64 || arm64

package handler

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestOnlyReadingProcessHasNoSideEffects(t *testing.T) {
	create := func(name string) *os.File {
		file, err := os.Create(filepath.Join(t.TempDir(), name))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { file.Close() })
		return file
	}
	order, lock := create("order.xml"), create("lock")
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	connection, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer connection.Close()
	remote, err := connection.(*net.TCPConn).File()
	if err != nil {
		t.Fatal(err)
	}
	defer remote.Close()
	own, other, err := socketPair()
	if err != nil {
		t.Fatal(err)
	}
	defer own.Close()
	defer other.Close()

	for _, c := range []struct {
		name    string
		file    *os.File
		changes bool
	}{
		{"reads", other, false},
		{"has a file open for writing", order, true},
		{"has the runtime's own file", lock, false},
		{"is connected to another machine", remote, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			cmd := exec.Command("cat") // waits for its standard input
			cmd.ExtraFiles = []*os.File{c.file}
			input, err := cmd.StdinPipe()
			if err != nil {
				t.Fatal(err)
			}
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			if c.file != lock {
				c.file.Close()
			}
			defer func() {
				input.Close()
				if err := cmd.Wait(); err != nil {
					t.Error(err)
				}
			}()
			eventually(t, "the process waits", func() bool { return readsOnly(cmd.Process.Pid) })
			if got := mayChange(cmd.Process.Pid); got != c.changes {
				t.Errorf("may change something: %v, want %v", got, c.changes)
			}
		})
	}
	if !mayChange(1 << 30) {
		t.Error("of a process that cannot be looked at nothing is known")
	}
}
