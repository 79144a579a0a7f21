package main

import (
	"bufio"
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk"
)

// python returns a command for Debian's interpreter, and skips the test without python3-hl7.
func python(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	t.Parallel()
	const interpreter = "/usr/bin/python3"
	if testing.Short() {
		t.Skip("slow: starts Python")
	}
	if err := exec.Command(interpreter, "-c", "import hl7").Run(); err != nil {
		t.Skipf("%s has no hl7 (Debian: python3-hl7; `make servers` installs it): %v", interpreter, err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), await.Limit)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, interpreter, args...)
	cmd.Stderr = t.Output()
	return cmd
}

func TestReceivesFromPythonHL7(t *testing.T) {
	cmd := python(t, "/usr/bin/mllp_send", "--loose")
	l, file := startLocation(t, nil), filepath.Join(t.TempDir(), "messages")
	check(t, os.WriteFile(file, []byte(adt("1", "")+adt("2", "")), 0o600))
	host, port, _ := net.SplitHostPort(l.address)
	var out strings.Builder
	cmd.Args, cmd.Stdout = append(cmd.Args, "--file", file, "--port", port, host), &out
	check(t, cmd.Start())
	l.Answer(l.NextRequest("in"), sdk.Answer{Outcome: sdk.Accepted})
	l.Answer(l.NextRequest("in"), sdk.Answer{Outcome: sdk.Rejected})
	check(t, cmd.Wait())
	if !strings.Contains(out.String(), "MSA|AA|1") || !strings.Contains(out.String(), "MSA|AE|2") {
		t.Errorf("mllp_send printed %q", out.String())
	}
}

func TestSendsToPythonHL7(t *testing.T) {
	cmd := python(t, "testdata/receiver.py")
	out, err := cmd.StdoutPipe()
	check(t, err)
	check(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })
	lines := bufio.NewScanner(out)
	lines.Scan()
	send := startPort(t, "127.0.0.1:"+lines.Text(), nil)
	for _, id := range []string{"1", "bad", "2"} {
		if err := send(adt(id, "")); sdk.IsPermanent(err) != (id == "bad") || err != nil && id != "bad" {
			t.Fatalf("message %s: %v", id, err)
		}
		if lines.Scan(); lines.Text() != id+" Doe^Jane" {
			t.Errorf("the receiver printed %q", lines.Text())
		}
	}
}
