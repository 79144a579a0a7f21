package console

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/chromium"
	"github.com/fairlead-io/fairlead/internal/freeport"
)

var screenshots = flag.String("screenshots", "", "write pictures of the editor, in both themes and at three widths, to this directory")

// node is a process of the built program. Its directory's path is short enough for Unix sockets.
type node struct {
	t                      *testing.T
	bin, dir, url, cluster string
}

// startNode starts a node after a command, such as cluster init, has created its files.
func startNode(t *testing.T, name string, create ...string) *node {
	t.Helper()
	bin, err := filepath.Abs("../../bin")
	must(t, err)
	port, release, err := freeport.Take(5)
	must(t, err)
	t.Cleanup(release)
	dir, err := os.MkdirTemp("", "fl-")
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	n := &node{t: t, bin: bin, dir: dir, url: fmt.Sprintf("http://127.0.0.1:%d", port+2), cluster: fmt.Sprintf("127.0.0.1:%d", port+1)}
	n.run(append(create, "--host", "127.0.0.1", "--port", strconv.Itoa(port), "--node", name)...)

	log, err := os.Create(filepath.Join(dir, "log"))
	must(t, err)
	defer log.Close()
	process := n.command(context.Background(), "run", "-c", "node.yaml")
	process.Env = append(process.Env, "FAIRLEAD_LISTEN__HTTP_ACCESS=open") // local users need no token
	process.Stdout, process.Stderr = log, log
	must(t, process.Start())
	t.Cleanup(func() {
		_ = process.Process.Signal(syscall.SIGTERM)
		_ = process.Process.Signal(syscall.SIGINT) // a second signal skips draining
		_ = process.Wait()                         // the guardian enforces a shutdown timeout
		if text, _ := os.ReadFile(log.Name()); t.Failed() {
			t.Logf("log of %s:\n%s", name, text[max(0, len(text)-2000):])
		}
	})
	until(t, name+" is ready", func() bool {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, n.url+"/readyz", nil)
		must(t, err)
		response, err := http.DefaultClient.Do(r)
		return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
	})
	return n
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func until(t *testing.T, what string, met func() bool) {
	t.Helper()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(time.Minute); !met(); <-tick.C {
		if time.Now().After(end) {
			t.Fatal("timed out after a minute waiting until " + what)
		}
	}
}

func (n *node) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(n.bin, "fairlead"), args...)
	cmd.Dir = n.dir
	cmd.Env = append(os.Environ(), "FAIRLEAD_NODE__ADAPTER_DIRS="+filepath.Join(n.bin, "adapters"), "FAIRLEAD_ADDRESS=unix:"+filepath.Join(n.dir, "data", "fairlead.sock"))
	return cmd
}

func (n *node) try(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(n.t.Context(), time.Minute)
	defer cancel()
	out, err := n.command(ctx, args...).CombinedOutput()
	return string(out), err
}

func (n *node) run(args ...string) string {
	n.t.Helper()
	out, err := n.try(args...)
	if err != nil {
		n.t.Fatalf("fairlead %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

func (n *node) folder(name string) string {
	n.t.Helper()
	must(n.t, os.MkdirAll(filepath.Join(n.dir, name), 0o755))
	return filepath.Join(n.dir, name)
}

// deploy deploys a file with the CLI.
func (n *node) deploy(source string, flags ...string) (string, error) {
	must(n.t, os.WriteFile(filepath.Join(n.dir, "app.yaml"), []byte(source), 0o600))
	return n.try(append([]string{"deploy", "app.yaml"}, flags...)...)
}

// post sends a request without credentials, and returns the status and the reply.
func (n *node) post(path, body string) (int, string) {
	n.t.Helper()
	r, err := http.NewRequestWithContext(n.t.Context(), http.MethodPost, n.url+path, strings.NewReader(body))
	must(n.t, err)
	r.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(r)
	must(n.t, err)
	defer response.Body.Close()
	reply, err := io.ReadAll(response.Body)
	must(n.t, err)
	return response.StatusCode, string(reply)
}

// user operates the console by the labels that a person sees.
type user struct {
	*chromium.Browser

	t *testing.T
}

// idle is true once a page has loaded and the editor, if it has one, is waiting for the user.
const idle = `(document.readyState === "complete" && !globalThis.leaving && (document.querySelector("#workspace")?.ariaBusy ?? (document.querySelector("#workspace") ? "" : "false")) === "false")`

func (u user) signIn(n *node, role string) {
	u.t.Helper()
	token := strings.Fields(n.run("token", "create", role, "--role", role))[0]
	u.Call("Page.navigate", map[string]any{"url": n.url + "/sign-in"}, nil)
	u.fill("[name=token]", token)
	u.Run("document.forms[0].submit()")
	u.Await("location.pathname === '/' && document.documentElement?.classList.contains('scripted')")
}

// click clicks the link or button with a label.
func (u user) click(label string) {
	u.t.Helper()
	find := fmt.Sprintf(`[...document.querySelectorAll("main :is(a, button)")].find((e) => (e.ariaLabel ?? e.textContent) === %q && e.checkVisibility())`, label)
	u.Await(idle + " && " + find + " !== undefined")
	u.Run(`{ const e = ` + find + `; globalThis.leaving = e.matches("a:not([href='#'])"); e.click() }`)
}

// fill types a value into the last control that matches a selector.
func (u user) fill(selector, value string) {
	u.t.Helper()
	find := fmt.Sprintf(`[...document.querySelectorAll(%q)].filter((e) => e.checkVisibility()).at(-1)`, selector)
	u.Await(idle + " && " + find + " !== undefined")
	u.Run(fmt.Sprintf(`{ const e = %s; e.value = %q; for (const type of ["input", "change"]) e.dispatchEvent(new Event(type, {bubbles: true})) }`, find, value))
}

func (u user) expandAll() {
	u.t.Helper()
	u.Await(idle)
	u.Run(`document.querySelectorAll("details").forEach((d) => (d.open = true))`)
}

// sees waits until the page shows a text.
func (u user) sees(text string) {
	u.t.Helper()
	u.Await(fmt.Sprintf("%s && document.body.innerText.includes(%q)", idle, text))
}

// inspect checks the current page's accessibility, and takes its pictures.
func (u user) inspect(name string) {
	u.t.Helper()
	if faults := u.Run(chromium.MarkupFaults); faults != "" {
		u.t.Errorf("%s: %v", name, faults)
	}
	for i, width := range []int{360, 800, 1440} {
		for j, theme := range []string{"light", "dark"} {
			if i != j && *screenshots == "" {
				continue
			}
			u.Emulate(theme, width, 700)
			if low := u.Run(chromium.LowContrasts); low != "" {
				u.t.Errorf("%s, %s: contrast below 4.5: %v", name, theme, low)
			}
			if over := u.Run("document.documentElement.scrollWidth - document.documentElement.clientWidth"); over != float64(0) {
				u.t.Errorf("%s is %v wider than a screen of %d", name, over, width)
			}
			if *screenshots != "" {
				u.Emulate(theme, width, min(int(u.Run("document.documentElement.scrollHeight").(float64)), 2000))
				var shot struct{ Data []byte }
				u.Call("Page.captureScreenshot", nil, &shot)
				must(u.t, os.WriteFile(filepath.Join(*screenshots, fmt.Sprintf("%s-%s-%d.png", name, theme, width)), shot.Data, 0o600))
			}
		}
	}
}
