package operations

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// joinBy adds the machine to the cluster of another one, as the docs describe.
func (m *machine) joinBy(first *machine, flags ...string) {
	m.t.Helper()
	command := strings.Fields(first.Run("cluster", "token"))[1:]
	m.Create(append(command, flags...)...)
}

var httpClient = &http.Client{Timeout: testcluster.Timeout}

// anonymous requests a page without credentials. The status is 0 if nothing listens.
func (m *machine) anonymous(path string) (status int, body string) {
	request, err := http.NewRequestWithContext(m.t.Context(), http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d%s", m.Port+2, path), nil)
	if err != nil {
		m.t.Fatal(err)
	}
	request.Close = true
	response, err := httpClient.Do(request)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	data, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(data)
}

// firstAnswer returns the status of the first anonymous request that a starting node answers.
func (m *machine) firstAnswer() (status int) {
	m.t.Helper()
	await.Success(m.t, testcluster.Timeout, func() error {
		var why string
		if status, why = m.anonymous("/v1/version"); status != 0 {
			return nil
		}
		return errors.New(why)
	})
	return status
}

func (m *machine) readFile(name string) string {
	m.t.Helper()
	data, err := os.ReadFile(filepath.Join(m.Dir, name))
	if err != nil {
		m.t.Fatal(err)
	}
	return string(data)
}

// refuses runs a command that has to fail with the text.
func (m *machine) refuses(text string, args ...string) {
	m.t.Helper()
	if out, err := m.Try(args...); err == nil || !strings.Contains(out, text) {
		m.t.Fatalf("fairlead %s: %v, want a refusal with %q:\n%s", strings.Join(args, " "), err, text, out)
	}
}

func TestClusterSettingsReachEveryNodeWithoutARestart(t *testing.T) {
	t.Parallel()
	a, b, witness := newMachine(t), newMachine(t), newMachine(t)
	a.Init("edi")
	a.startHeld()
	b.joinBy(a)
	b.file("node.yaml", strings.Replace(b.readFile("node.yaml"), "http_access: token", "http_access: open", 1))
	b.startHeld()
	if status := b.firstAnswer(); status != http.StatusOK {
		t.Fatalf("a node file with open access answers %d", status)
	}

	// An alert can call the hook at any time. If it were a node, that node would log the secret path.
	hook := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(hook.Close)
	issuer := fmt.Sprintf("127.0.0.1:%d", a.Port+2) // never contacted
	printed := a.Run("cluster", "set", "queue_server.enabled=true", "notify.url="+hook.URL+"/canary-51f0", "--file",
		a.file("settings.yaml", "sign_in: {issuer: 'http://"+issuer+"', client_id: edi, client_secret: canary-51f0, roles: {admins: admin}}"))
	b.AwaitOutput("sign_in.issuer", "cluster", "settings")
	if status, _ := b.anonymous("/v1/status"); status != http.StatusUnauthorized {
		t.Errorf("with sign_in, an anonymous request gets %d", status)
	}

	witness.joinBy(b, "--witness")
	witness.startHeld()
	witness.AwaitOutput("sign_in.issuer", "cluster", "settings")
	for _, m := range []*machine{a, b, witness} {
		if _, page := m.anonymous("/sign-in"); !strings.Contains(page, issuer) {
			t.Errorf("the sign-in page does not offer the issuer:\n%s", page)
		}
	}
	await.Success(t, testcluster.Timeout, func() error {
		if status, _ := a.Try("status"); len(regexp.MustCompile(`(?m)^node-\S+ +running `).FindAllString(status, -1)) != 3 {
			return errors.New("not all queue servers run:\n" + status)
		}
		return nil
	})
	shown := a.Run("cluster", "settings")
	if !regexp.MustCompile(`listen.http_access +open +node file of node-\S+ \(overridden\)`).MatchString(shown) {
		t.Errorf("the overridden node file is not shown:\n%s", shown)
	}
	a.unseen("canary-51f0", []byte(printed+shown+a.Run("cluster", "settings", "-o", "json")+a.Run("events")+a.readFile("log")+b.readFile("log")))

	a.refuses("separate queues", "cluster", "set", "queue_server.servers=1")
	a.deploy(`{hosts: {h: {clustered: true}}, send_ports: {q: {host: h, adapter: queue, endpoint: {broker: "embedded:", queue: orders}}}}`)
	a.refuses("the deployment needs it", "cluster", "unset", "queue_server")

	// Removing sign_in does not open the API, and neither does a restart without a quorum.
	b.Run("cluster", "unset", "sign_in")
	if _, page := b.anonymous("/sign-in"); strings.Contains(page, issuer) {
		t.Errorf("the sign-in page still offers the issuer:\n%s", page)
	}
	for _, m := range []*machine{a, b, witness} {
		m.Stop()
	}
	b.Start()
	if status := b.firstAnswer(); status != http.StatusUnauthorized {
		t.Errorf("after a restart without a quorum, an anonymous request gets %d", status)
	}
	b.AwaitOutput("queue_server.enabled", "cluster", "settings")
}
