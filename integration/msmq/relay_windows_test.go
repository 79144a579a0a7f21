package msmq

import (
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

func powerShell(t *testing.T, format string, args ...any) string {
	t.Helper()
	script := fmt.Sprintf(format, args...)
	out, err := exec.Command("powershell", "-NoProfile", "-Command", "$ErrorActionPreference = 'Stop'; Add-Type -AssemblyName System.Messaging; "+script).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

func createQueue(t *testing.T, name string, transactional bool) string {
	path := fmt.Sprintf(`.\private$\fairlead-%d-%s-%t`, os.Getpid(), name, transactional)
	powerShell(t, "[Messaging.MessageQueue]::Create('%s', $%t).SetPermissions('SYSTEM', [Messaging.MessageQueueAccessRights]::FullControl)", path, transactional)
	t.Cleanup(func() { powerShell(t, "[Messaging.MessageQueue]::Delete('%s')", path) })
	return path
}

// startConsole returns a function that kills the relay.
func startConsole(t *testing.T, program, config string) (kill func()) {
	cmd := exec.Command(program, "run", config)
	cmd.Stderr = t.Output()
	must(t, cmd.Start())
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
	})
	return func() { cmd.Process.Kill() }
}

// startService returns a function that stops the relay.
func startService(t *testing.T, program, config string) (stop func()) {
	name := fmt.Sprint("fairlead-relay-test-", freeAddress(t)[len("127.0.0.1:"):])
	powerShell(t, `New-Service %s -BinaryPathName '"%s" service "%s"' | Start-Service`, name, program, config)
	t.Cleanup(func() { powerShell(t, "Stop-Service %s; sc.exe delete %[1]s", name) })
	return func() { powerShell(t, "Stop-Service %s", name) }
}

func TestRealMSMQ(t *testing.T) {
	if os.Getenv("FAIRLEAD_TEST_MSMQ") == "" {
		t.Skip("needs MSMQ and an administrator; set FAIRLEAD_TEST_MSMQ=1")
	}
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(sources)))
	powerShell(t, `& '%s\build.cmd'; exit $LASTEXITCODE`, dir)
	for _, transactional := range []bool{false, true} {
		t.Run(fmt.Sprint("transactional ", transactional), func(t *testing.T) {
			testRealQueue(t, filepath.Join(dir, "fairlead-msmq-relay.exe"), transactional)
		})
	}
}

func testRealQueue(t *testing.T, program string, transactional bool) {
	queue, poison := createQueue(t, "in", transactional), createQueue(t, "poison", transactional)
	node, listen := newRecorder(t), "http://"+freeAddress(t)+"/in/"
	startConsole(t, program, writeConfig(t, fmt.Sprintf(`<toQueue queue="%s" listen="%s"/>`, queue, listen)))
	await.Until(t, "the relay listens", func() bool { return post(t, listen, "", "") == 401 })
	properties := url.Values{"label": {"Größe 1"}, "correlation_id": {correlationID}, "app_specific": {"7"}, "body_type": {"768"}}
	send := func(bodies ...string) {
		for _, body := range bodies {
			if status := post(t, listen+"?"+properties.Encode(), token, body); status != 201 {
				t.Fatalf("send %.20q: status %d", body, status)
			}
		}
	}

	// The first reader dies before its answer, and the service takes over.
	config := writeConfig(t, fmt.Sprintf(`<fromQueue queue="%s" poisonQueue="%s" url="%s"/>`, queue, poison, node.URL))
	node.hooks <- startConsole(t, program, config)
	send("1")
	key := node.expect(t, "1").Header.Get("Idempotency-Key")
	stop := startService(t, program, config)
	repeat := node.expect(t, "1")
	if got := repeat.Header.Get("Idempotency-Key"); got != key {
		t.Errorf("the key changed from %q to %q", key, got)
	}
	for name := range properties {
		if got, want := repeat.URL.Query().Get(name), properties.Get(name); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	if got := powerShell(t, "try { ([Messaging.MessageQueue]'%s').Receive([TimeSpan]::Zero) } catch { $_.Exception.InnerException.MessageQueueErrorCode }; exit 0", queue); got != "SharingViolation" {
		t.Errorf("a second reader got %s", got)
	}

	largest := strings.Repeat("\x00\xff", maxBody/2)
	send("bad", "", largest, "2")
	node.expect(t, "", largest, "2")
	stop()
	for path, want := range map[string]string{queue: "0", poison: "1"} {
		if got := powerShell(t, "([Messaging.MessageQueue]'%s').GetAllMessages().Length", path); got != want {
			t.Errorf("%s has %s messages, want %s", path, got, want)
		}
	}
}
