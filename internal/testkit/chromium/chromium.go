// Package chromium drives a headless Chromium for tests of the web console.
package chromium

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// timeout limits each command and wait. It only has to detect a hang.
const timeout = 2 * time.Minute

var flags = []string{
	"--headless", "--remote-debugging-pipe", "--no-sandbox", "--no-first-run", "--hide-scrollbars", "--disable-dev-shm-usage",
	// Stay on loopback.
	"--disable-quic", "--disable-sync", "--disable-background-networking", "--disable-component-update", "--no-proxy-server",
	"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost",
	// On a busy machine, a tab must not lose its priority, its timers or early input.
	"--disable-renderer-backgrounding", "--disable-background-timer-throttling", "--disable-hang-monitor", "--allow-pre-commit-input",
	// Save CPU: reuse one renderer for all pages, and do not render the browser's own interface.
	"--disable-gpu", "--disable-software-rasterizer", "--disable-extensions",
	"--disable-features=BackForwardCache,RenderDocument,SpareRendererForSitePerProcess,InitialWebUI,WebUIReloadButton,WebUIOmniboxPopup,WebUIOmniboxAimPopup,PreloadTopChromeWebUI,Translate,OptimizationHints",
}

// prelude runs in every page. It accepts and records confirmation dialogs. It also drops the long
// timers that hide a command's result, which a stalled test would otherwise miss.
const prelude = `globalThis.asked = [];
globalThis.confirm = (text) => asked.push(text) > 0;
{
  const start = setTimeout;
  globalThis.setTimeout = (action, delay) => (delay >= 8000 ? 0 : start(action, delay));
}`

// Browser is a tab of a headless Chromium. Only one goroutine may use the tabs of one process.
type Browser struct {
	*connection

	target, session string
}

// connection controls the process through the DevTools protocol over two pipes.
type connection struct {
	t     testing.TB
	to    io.Writer
	pipe  *os.File // read through from
	from  *bufio.Reader
	calls int
}

// Start starts Chromium with one empty page, or skips the test if it is not installed.
func Start(t testing.TB) *Browser {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: starts a browser")
	}
	path, err := exec.LookPath("chromium")
	if err != nil {
		t.Skip("needs chromium (Debian: chromium)")
	}
	profile, err := os.MkdirTemp("", "fl-chromium-")
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), path, slices.Concat(flags, []string{"--user-data-dir=" + profile, "about:blank"})...)
	cmd.Env = append(os.Environ(), "TZ=UTC") // the console reads and shows times in the browser's zone
	commands, to, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	from, answers, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd.ExtraFiles = []*os.File{commands, answers} // Chromium expects descriptors 3 and 4
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	commands.Close()
	answers.Close()
	b := &Browser{connection: &connection{t: t, to: to, pipe: from, from: bufio.NewReaderSize(from, 1<<20)}}
	t.Cleanup(func() {
		_ = cmd.Wait() // the end of the test's context has killed it
		to.Close()
		from.Close()
		// Its child processes outlive it briefly and keep writing.
		for end := time.Now().Add(10 * time.Second); os.RemoveAll(profile) != nil && time.Now().Before(end); {
			time.Sleep(50 * time.Millisecond)
		}
	})
	return b.NewTab()
}

// NewTab opens an empty page that shares cookies and local storage with the other tabs.
func (b *Browser) NewTab() *Browser {
	b.t.Helper()
	b = &Browser{connection: b.connection}
	var target struct{ TargetID string }
	b.Call("Target.createTarget", map[string]any{"url": "about:blank"}, &target)
	var attached struct{ SessionID string }
	b.Call("Target.attachToTarget", map[string]any{"targetId": target.TargetID, "flatten": true}, &attached)
	b.target, b.session = target.TargetID, attached.SessionID
	b.Call("Page.enable", nil, nil)
	b.Call("Page.addScriptToEvaluateOnNewDocument", map[string]any{"source": prelude}, nil)
	return b
}

// Close closes the tab.
func (b *Browser) Close() {
	b.t.Helper()
	process := Browser{connection: b.connection}
	process.Call("Target.closeTarget", map[string]any{"targetId": b.target}, nil)
}

// Call sends a command and reads until its response, ignoring other messages.
func (b *Browser) Call(method string, params, result any) {
	b.t.Helper()
	if refusal := b.try(method, params, result); refusal != "" {
		b.t.Fatalf("%s: %s", method, refusal)
	}
}

// try is Call, but returns the browser's error message.
func (b *Browser) try(method string, params, result any) (refusal string) {
	b.t.Helper()
	b.calls++
	if params == nil {
		params = map[string]any{}
	}
	request := map[string]any{"id": b.calls, "method": method, "params": params}
	if b.session != "" {
		request["sessionId"] = b.session
	}
	data, err := json.Marshal(request)
	if err != nil {
		b.t.Fatal(err)
	}
	if _, err := b.to.Write(append(data, 0)); err != nil {
		b.t.Fatalf("%s: %v", method, err)
	}
	_ = b.pipe.SetReadDeadline(time.Now().Add(timeout)) // not supported on every platform
	for {
		line, err := b.from.ReadBytes(0)
		if err != nil {
			b.t.Fatalf("%s: no response from the browser: %v", method, err)
		}
		var answer struct {
			ID     int
			Result json.RawMessage
			Error  *struct{ Message string }
		}
		if err := json.Unmarshal(bytes.TrimSuffix(line, []byte{0}), &answer); err != nil {
			b.t.Fatalf("%s: %v", method, err)
		}
		if answer.ID != b.calls {
			continue
		}
		if answer.Error != nil {
			return answer.Error.Message
		}
		if result != nil {
			if err := json.Unmarshal(answer.Result, result); err != nil {
				b.t.Fatalf("%s: %v", method, err)
			}
		}
		return ""
	}
}

// Run evaluates a script in the page and returns its result.
func (b *Browser) Run(script string) any {
	b.t.Helper()
	var answer struct {
		Result           struct{ Value any }
		ExceptionDetails *struct {
			Text      string
			Exception struct{ Description string }
		}
	}
	b.Call("Runtime.evaluate", map[string]any{"expression": script, "returnByValue": true, "awaitPromise": true}, &answer)
	if e := answer.ExceptionDetails; e != nil {
		b.t.Fatalf("%s: %s %s", script, e.Text, e.Exception.Description)
	}
	return answer.Result.Value
}

// Open loads a page and waits for its script.
func (b *Browser) Open(address string) {
	b.t.Helper()
	b.Run("globalThis.leaving = true") // the previous page may have the same address
	b.Call("Page.navigate", map[string]any{"url": address}, nil)
	b.Await(fmt.Sprintf("(!globalThis.leaving || location.hash !== '') && location.href === %q && document.readyState === 'complete' && document.documentElement.classList.contains('scripted')", address))
}

// Await waits until a condition is true in the page.
func (b *Browser) Await(condition string) {
	b.t.Helper()
	if !await.Every(b.t.Context(), 50*time.Millisecond, timeout, func() bool { return b.holds(condition) }) {
		b.t.Fatalf("timed out after %v waiting for: %s; the page says: %v", timeout, condition, b.Run("document.body.innerText.slice(0, 2000)"))
	}
}

// holds reports whether a condition is true. It is false if it cannot be evaluated, as happens while
// the browser moves to another page.
func (b *Browser) holds(condition string) bool {
	b.t.Helper()
	var answer struct{ Result struct{ Value any } }
	refusal := b.try("Runtime.evaluate", map[string]any{"expression": condition, "returnByValue": true, "awaitPromise": true}, &answer)
	return refusal == "" && answer.Result.Value == true
}

// Emulate sets the color scheme, "light" or "dark", and the size of the window.
func (b *Browser) Emulate(theme string, width, height int) {
	b.t.Helper()
	b.Call("Emulation.setEmulatedMedia", map[string]any{"features": []map[string]string{{"name": "prefers-color-scheme", "value": theme}}}, nil)
	b.Call("Emulation.setDeviceMetricsOverride", map[string]any{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false}, nil)
	b.Await(fmt.Sprintf("innerWidth === %d && matchMedia('(prefers-color-scheme: %s)').matches", width, theme))
}
