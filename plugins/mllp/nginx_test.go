package main

import (
	"bufio"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestLabBehindNginx(t *testing.T) {
	lab := python(t, "testdata/lab.py")
	port, release, err := freeport.Take(1)
	check(t, err)
	t.Cleanup(release)
	send := startPort(t, servers.Start(t, "nginx-stream", "BACKEND_PORT="+strconv.Itoa(port)).Address(0), nil)
	for _, modes := range []string{"NE|NE", "ER|ER", "NE|ER"} {
		if err := send(adt("1", modes)); err == nil || sdk.IsPermanent(err) {
			t.Fatalf("%s: got %v while the lab is down", modes, err)
		}
	}
	await.Until(t, "the check finds the outage", func() bool { return sdk.IsDisconnected(send(adt("1", ""))) })

	lab.Args = append(lab.Args, strconv.Itoa(port))
	out, err := lab.StdoutPipe()
	check(t, err)
	check(t, lab.Start())
	t.Cleanup(func() { _ = lab.Wait() })
	bufio.NewScanner(out).Scan()
	for _, modes := range []string{"NE|NE", "AL|AL", "NE|AL"} {
		check(t, send(adt("1", modes)))
		if err := send(adt("bad", modes)); !sdk.IsPermanent(err) || !strings.Contains(err.Error(), "204; Unknown patient") {
			t.Errorf("%s: got %v, want the lab's refusal", modes, err)
		}
	}
}

func TestSenderBehindNginxContinuesAfterBadFrames(t *testing.T) {
	sender := python(t, "/usr/bin/mllp_send")
	l, file := startLocation(t, nil), filepath.Join(t.TempDir(), "messages")
	_, port, _ := net.SplitHostPort(l.address)
	nginx := servers.Start(t, "nginx-stream", "BACKEND_PORT="+port)
	var frames []byte
	for _, message := range []string{adt("1", "") + "NTE|a\x0bb\r", adt("2", "") + adt("3", ""), adt("4", "")} {
		frames = append(frames, frame([]byte(message))...)
	}
	check(t, os.WriteFile(file, frames, 0o600))
	var out strings.Builder
	sender.Args, sender.Stdout = append(sender.Args, "--file", file, "--port", strconv.Itoa(nginx.Port), "127.0.0.1"), &out
	check(t, sender.Start())
	l.Answer(l.NextRequest("in"), sdk.Answer{Outcome: sdk.Accepted})
	check(t, sender.Wait())
	for _, want := range []string{"MSA|AE|1", "MSA|AE|2", "MSA|AA|4"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("mllp_send printed %q, want %s", out.String(), want)
		}
	}
}
