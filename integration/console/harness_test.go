package console

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

var screenshots = flag.String("screenshots", "", "write pictures of the editor, in both themes and at three widths, to this directory")

var httpClient = &http.Client{Timeout: testcluster.Timeout}

// tokenIn finds the token in the output of token create, which may also have warnings.
var tokenIn = regexp.MustCompile(`fairlead_[A-Z2-7]+`)

// node is a running node with the URL of its console.
type node struct {
	*testcluster.Machine
	t   *testing.T
	url string
}

// startNode starts a node after a command, such as cluster init, has created its files.
func startNode(t *testing.T, name string, create ...string) *node {
	t.Helper()
	m := testcluster.NewMachine(t)
	m.Name = name
	m.Create(create...)
	m.Start("FAIRLEAD_LISTEN__HTTP_ACCESS=open") // local users need no token
	n := &node{m, t, "http://" + m.Address(2)}
	await.Until(t, name+" is ready", func() bool {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, n.url+"/readyz", nil)
		must(t, err)
		response, err := httpClient.Do(r)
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

func (n *node) folder(name string) string {
	n.t.Helper()
	must(n.t, os.MkdirAll(filepath.Join(n.Dir, name), 0o755))
	return filepath.Join(n.Dir, name)
}

// deploy deploys a file with the CLI.
func (n *node) deploy(source string, flags ...string) (string, error) {
	must(n.t, os.WriteFile(filepath.Join(n.Dir, "app.yaml"), []byte(source), 0o600))
	return n.Try(append([]string{"deploy", "app.yaml"}, flags...)...)
}

// post sends a request without credentials, and returns the status and the reply.
func (n *node) post(path, body string) (int, string) {
	n.t.Helper()
	r, err := http.NewRequestWithContext(n.t.Context(), http.MethodPost, n.url+path, strings.NewReader(body))
	must(n.t, err)
	r.Header.Set("Content-Type", "application/json")
	response, err := httpClient.Do(r)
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
	u.signInWith(n, role, "--role", role)
}

// signInWith signs in with a new token. args are those of token create.
func (u user) signInWith(n *node, args ...string) {
	u.t.Helper()
	u.signInAt(n.url, tokenIn.FindString(n.Run(append([]string{"token", "create"}, args...)...)))
}

func (u user) signInAt(url, token string) {
	u.t.Helper()
	u.Call("Page.navigate", map[string]any{"url": url + "/sign-in"}, nil)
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
	for i, width := range []int{390, 800, 1440} {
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
