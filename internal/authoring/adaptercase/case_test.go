package adaptercase

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/handler"
)

func load(t *testing.T, text string) (*Case, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "case.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return Load(path)
}

func TestLoadRejectsInvalidCases(t *testing.T) {
	for text, want := range map[string]string{
		"":                              "the case needs `receive`, `send` or both",
		"timeout: 3s":                   "the case needs `receive`, `send` or both",
		"receive:\n  foldr: in":         "line 2: field foldr not found",
		"send: {}":                      "send needs `folder`, or the command `received`",
		"send: {folder: out, down: x}":  "`down` and `up` must be set together",
		"timeout: soon\nsend: {folder}": `line 1: "soon" is not a positive duration`,
	} {
		_, err := load(t, text)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

// The case's server runs while commands create items, stops on Down, and restarts on Up.
// Commands and endpoint properties see DIR and PORT.
func TestFixturesUseCaseCommandsAndServer(t *testing.T) {
	c, err := load(t, `
server: touch running; trap 'rm running; exit' TERM; while :; do sleep 0.01; done
ready: test -e running
receive:
  endpoint: {directory: "${DIR}/in", port: "${PORT}", list: ["${DIR}"]}
  put: mkdir -p in && cp "$FILE" "in/$NAME"
  remaining: ls in
send:
  endpoint: {directory: "${DIR}"}
  received: cp ./*.txt "$OUT"
  take: rm ./*.txt
`)
	if err != nil {
		t.Fatal(err)
	}
	f := c.source(t)
	f.Put(t, "it's one", []byte("content"))
	f.Put(t, "two", nil)
	if got := strings.Join(f.Remaining(t), ","); got != "it's one,two" {
		t.Errorf("the source has %q", got)
	}
	properties := f.Properties.(map[string]any)
	dir := properties["list"].([]any)[0].(string)
	if properties["directory"] != dir+"/in" || properties["port"] == "${PORT}" {
		t.Errorf("the endpoint is %v", properties)
	}
	running := func() bool {
		_, err := os.Stat(filepath.Join(dir, "running"))
		return err == nil
	}
	if !running() {
		t.Error("the server is not running")
	}
	f.Down(t)
	if running() {
		t.Error("the server is still running after Down")
	}
	f.Up(t)
	if !running() {
		t.Error("the server is not running after Up")
	}

	to := c.sink(t)
	out := to.Properties.(map[string]any)["directory"].(string)
	if err := os.WriteFile(filepath.Join(out, "a.txt"), []byte("arrived"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := to.Received(t); len(got) != 1 || got[0].Name != "a.txt" || string(got[0].Content) != "arrived" {
		t.Errorf("received %v", got)
	}
	to.Take(t)
	if names := visible(t, out); strings.Join(names, " ") != "running" {
		t.Errorf("files remaining after Take: %q", names)
	}
}

func TestOnlyAListenerNeedsNoWayToCreateItems(t *testing.T) {
	listener := handler.Binary{Receive: &handler.Side{Schema: []byte(`{"x-fairlead-listens": true}`)}}
	poller := handler.Binary{Receive: &handler.Side{Schema: []byte(`{}`)}}
	for _, text := range []string{"receive: {endpoint: {}}", "receive: {put: x}"} {
		c, err := load(t, text)
		if err != nil {
			t.Fatal(err)
		}
		if err := c.ValidateFor(listener); err != nil {
			t.Errorf("%q for a listener: %v", text, err)
		}
		if err := c.ValidateFor(poller); err == nil || !strings.Contains(err.Error(), "receive needs `folder`") {
			t.Errorf("%q for a polled source: got %v", text, err)
		}
	}
}
