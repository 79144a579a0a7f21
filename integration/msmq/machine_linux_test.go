package msmq

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// compile builds all of the relay's sources, with directories for queues.
func compile(t *testing.T) string {
	t.Helper()
	if _, err := os.Stat("/usr/lib/mono/4.5/System.Messaging.dll"); err != nil || testing.Short() {
		t.Skip("needs Mono, and runs only without -short; run integration/servers/install msmq-relay")
	}
	files, _ := filepath.Glob(sources + "/*.cs")
	program := filepath.Join(t.TempDir(), "relay.exe")
	if out, err := exec.Command("mcs", append(files, "testdata/DirectoryQueue.cs", "-main:Fairlead.MsmqRelay.DirectoryQueue", "-out:"+program,
		"-langversion:5", "-warnaserror", "-r:System.Messaging", "-r:System.ServiceProcess")...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return program
}

// machine has the queues in, out and poison.
type machine struct {
	t            *testing.T
	program, dir string
}

func newMachine(t *testing.T, program string) *machine {
	m := &machine{t, program, t.TempDir()}
	for _, queue := range []string{"in", "out", "poison"} {
		must(t, os.Mkdir(filepath.Join(m.dir, queue), 0o700))
	}
	return m
}

var lastID atomic.Int64

func (m *machine) write(name, content string) {
	m.t.Helper()
	must(m.t, os.WriteFile(filepath.Join(m.dir, "writing"), []byte(content), 0o600))
	must(m.t, os.Rename(filepath.Join(m.dir, "writing"), filepath.Join(m.dir, name)))
}

func (m *machine) putWith(label, correlation, body string) {
	m.write(fmt.Sprintf("in/5%05d", lastID.Add(1)), label+"\n"+correlation+"\n"+body)
}

func (m *machine) put(bodies ...string) {
	for _, body := range bodies {
		m.putWith("", "", body)
	}
}

// expect waits until a queue has exactly these messages.
func (m *machine) expect(queue string, want ...string) {
	m.t.Helper()
	await.Success(m.t, await.Limit, func() error {
		var got []string
		files, _ := filepath.Glob(filepath.Join(m.dir, queue, "*"))
		for _, file := range files {
			data, _ := os.ReadFile(file)
			got = append(got, strings.TrimPrefix(string(data), "\n\n"))
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("queue %s has %.80q, want %.80q", queue, got, want)
		}
		return nil
	})
}

type relay struct {
	*exec.Cmd
	t       *testing.T
	logFile string
	exited  chan error
}

func (m *machine) start(config string) *relay {
	m.t.Helper()
	log, err := os.CreateTemp(m.dir, "log")
	must(m.t, err)
	defer log.Close()
	r := &relay{exec.Command("mono", m.program, config), m.t, log.Name(), make(chan error, 1)}
	r.Dir, r.Stdout, r.Stderr = m.dir, log, log
	must(m.t, r.Start())
	go func() {
		r.exited <- r.Wait()
		close(r.exited)
	}()
	testcluster.LogOnFailure(m.t, r.logFile)
	m.t.Cleanup(func() {
		if r.kill(); r.logged(token) {
			m.t.Error("the log has the token")
		}
	})
	return r
}

// crash runs a relay until it reaches a step of DirectoryQueue.
func (m *machine) crash(config, step string) {
	m.t.Helper()
	m.write("kill-"+step, "")
	if err := await.Receive(m.t, "the relay crashes "+step, m.start(config).exited); fmt.Sprint(err) != "signal: killed" {
		m.t.Fatalf("the relay ended with %v", err)
	}
}

func (r *relay) kill() {
	r.Process.Kill()
	<-r.exited
}

func (r *relay) logged(text string) bool {
	data, _ := os.ReadFile(r.logFile)
	return strings.Contains(string(data), text)
}

func (r *relay) awaitLog(text string) *relay {
	r.t.Helper()
	await.Until(r.t, "the relay logs "+text, func() bool { return r.logged(text) })
	return r
}
