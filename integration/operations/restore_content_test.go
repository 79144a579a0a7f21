package operations

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testhttp"
)

// storedOnOneNode stores a request that one of its ports has, and a response that waits for its port.
const storedOnOneNode = `
hosts: {h: {clustered: true, preferred_owners: [OWNER]}}
receive_locations:
  web: {host: h, adapter: http, endpoint: {listen: "LISTEN", path: /, auth: none, timeout: 2s}, to: [audit, out]}
  in: {host: h, adapter: file, endpoint: {directory: DIR/in, stable_for: 0s}, schedule: {every: 100ms}, to: [call]}
send_ports:
  audit: {host: h, adapter: file, endpoint: {directory: DIR/audit, name: "{{fairlead.id}}"}}
  call: {host: h, adapter: http, endpoint: {url: "SERVICE"}, response_to: [out]}
  out: {host: h, adapter: file, endpoint: {directory: DIR/out, name: "{{fairlead.id}}"}}
`

// joinedBy adds machines to the cluster.
func (m *machine) joinedBy(others ...*machine) {
	m.t.Helper()
	for _, other := range others {
		other.Create("cluster", "join", m.Address(1), regexp.MustCompile(`fairlead_join_\S+`).FindString(m.Run("cluster", "token")))
		other.startHeld()
	}
	m.AwaitOutput("nothing needs attention", "status")
}

// incomplete runs a command that must report an incomplete backup.
func (m *machine) incomplete(want string, args ...string) {
	m.t.Helper()
	text, err := m.Try(args...)
	if exit, _ := errors.AsType[*exec.ExitError](err); exit == nil || exit.ExitCode() != 3 || !strings.Contains(fmt.Sprint(text, err), want) {
		m.t.Errorf("%v: got %s, %v, want exit status 3 and %q", args, text, err, want)
	}
}

func TestRestoreReturnsContentFromAnotherNodesDisk(t *testing.T) {
	t.Parallel()
	var calls atomic.Int32
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "response", calls.Add(1)) }))
	defer service.Close()
	m, owner, third := newQueueMachine(t), newQueueMachine(t), newQueueMachine(t)
	m.Init("edi")
	m.startHealthy()
	m.joinedBy(owner, third)
	in, audit, out := m.folder("in"), m.folder("audit"), m.folder("out")
	listen := testhttp.ListenAddress(t)
	m.deploy(strings.NewReplacer("OWNER", owner.Name, "LISTEN", listen, "SERVICE", service.URL).Replace(storedOnOneNode))
	m.Run("port", "stop", "out")
	in.put("order")
	client := testhttp.NewClient(t)
	await.Until(t, "one port has the request", func() bool {
		testhttp.Post(t.Context(), client, "http://"+listen+"/", "key", "a stored request\n")
		return audit.list() != ""
	})
	for _, location := range []string{"web", "in"} {
		m.AwaitOutput(`"`+owner.Name+`": 1`, "location", "show", location, "-o", "json")
	}

	third.Stop() // it has no content, so the backup is complete without it
	m.Run("backup", "whole.age")
	third.startHeld()
	owner.Stop()
	lacking := "only on node " + owner.Name + " (undelivered messages: 2)"
	m.incomplete(lacking, "backup", "partial.age")
	third.Stop()
	m.Stop()
	m.noError(os.RemoveAll(filepath.Join(m.Dir, "data")))
	m.incomplete(lacking, "restore", "partial.age", "--verify-only")
	m.Run("restore", "whole.age", "--verify-only")

	m.Run("restore", "whole.age")
	m.startHeld()
	for _, location := range []string{"web", "in"} {
		m.AwaitOutput(`"`+m.Name+`": 1`, "location", "show", location, "-o", "json")
	}
	m.Run("location", "release", "--all", "--as", "new")
	m.Run("port", "start", "out")
	out.hasLines(2)
	audit.hasLines(1)
	if got := m.readFile("out/" + strings.TrimSpace(audit.list())); got != "a stored request\n" {
		t.Errorf("the request's ID has the content %q", got)
	}
	if calls.Load() != 1 {
		t.Errorf("the service was called %d times, want once", calls.Load())
	}
}
