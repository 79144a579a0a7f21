package console

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

const shopApplication = `application: shop
counters: {invoice: {digits: 4}}
receive_locations:
  orders:
    adapter: file
    endpoint: {directory: in, stable_for: 0s}
    schedule: {every: 1s}
    steps:
      - step: convert
        with: {from: csv, to: json}
      - step: transform
        with:
          program: |
            group_by(.order) | map({
              order: .[0].order,
              skus: map(.sku),
              total: (map(.qty | tonumber) | add)
            })
routes:
  - {name: all-orders, when: 'location != ""', to: [erp]}
send_ports:
  erp:
    adapter: file
    endpoint: {directory: out, name: "{{counter.invoice}}-{{filename}}", if_exists: fail}
    counters: [invoice]
    steps:
      - step: transform # agreed with accounting
        files: [erp.jq]
        with: {program_file: erp.jq}
`

func writeFile(t testing.TB, content string, path ...string) {
	t.Helper()
	file := filepath.Join(path...)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

func writeShop(t testing.TB, dir string) {
	writeFile(t, shopApplication+"base_directory: "+dir+"\n", dir, "app.yaml")
	writeFile(t, "{tax: 19, orders: .}\r\n", dir, "erp.jq")
}

// orderRows returns a CSV file in which one row, counted from 1, has no quantity.
func orderRows(rows, bad int) string {
	var csv strings.Builder
	csv.WriteString("order,sku,qty\n")
	for i := 1; i <= rows; i++ {
		quantity := strconv.Itoa(1 + i%7)
		if i == bad {
			quantity = ""
		}
		fmt.Fprintf(&csv, "PO-%d,PENCIL-%02d,%s\n", 1000+(i+1)/2, i%40, quantity)
	}
	return csv.String()
}

func (n *node) client() *api.Client {
	c, err := api.Dial("unix:" + n.Socket())
	must(n.t, err)
	n.t.Cleanup(c.Close)
	return c
}

func (u user) types(text string) { u.Call("Input.insertText", map[string]any{"text": text}, nil) }

// tabTo presses Tab until the control whose label starts with a text has the focus.
func (u user) tabTo(label string) {
	u.t.Helper()
	matches := fmt.Sprintf(`((e) => (e.ariaLabel ?? e.textContent).startsWith(%q))`, label)
	u.Await(idle + ` && [...document.querySelectorAll("a, button, input, textarea")].some(` + matches + `)`)
	for range 200 {
		if u.Run(matches+"(document.activeElement)") == true {
			return
		}
		u.press("Tab", 9, "")
	}
	u.t.Fatalf("the keyboard cannot reach %q", label)
}

func (u user) chooseByKeyboard(label string) {
	u.t.Helper()
	u.tabTo(label)
	u.press("Enter", 13, "\r")
}

func (u user) retype(label, text string) {
	u.t.Helper()
	u.tabTo(label)
	u.Call("Input.dispatchKeyEvent", map[string]any{"type": "keyDown", "commands": []string{"selectAll"}}, nil)
	u.types(text)
}

// The whole repair uses only the keyboard.
func TestWorkbenchRepairsASuspendedOrder(t *testing.T) {
	for _, width := range []int{1440, 390} {
		t.Run(strconv.Itoa(width), func(t *testing.T) { repairOrder(t, width) })
	}
}

func repairOrder(t *testing.T, width int) {
	u := user{chromium.Start(t), t}
	n := startNode(t, "node-a", "cluster", "init", "edi", "--profile", testcluster.LongLeaseProfile)
	shop, out, downloads := n.folder("shop"), n.folder("shop/out"), n.folder("downloads")
	writeShop(t, shop)
	writeFile(t, orderRows(500, 337), shop, "in", "orders.csv")
	n.Run("deploy", "shop/app.yaml")
	n.AwaitOutput("record 337 in the output of step 1", "message", "list", "--state", "suspended", "-o", "json")
	u.Open(n.url + "/workbench")
	u.sees("Sign in to use the workbench")
	u.signInWith(n, "elsewhere", "--role", "admin")
	u.Run("localStorage.clear()") // another port of this host gets only the cookie
	for _, page := range []string{"/workbench", "/edit"} {
		u.Open(n.url + page)
		u.sees("Sign in again with the same token")
	}
	u.signIn(n, "admin")
	u.Call("Page.setDownloadBehavior", map[string]any{"behavior": "allow", "downloadPath": downloads}, nil)

	u.Emulate("light", width, 800)
	u.Open(n.url + "/messages")
	u.chooseByKeyboard("orders.csv")
	u.chooseByKeyboard("Open in workbench")
	u.sees("Would be suspended")
	u.sees("record 337 in the output of step 1: the program failed on line 4")
	u.sees(`{"order":"PO-1169","sku":"PENCIL-17","qty":""}`)
	u.inspect("workbench-failed")
	u.Emulate("light", width, 800)
	u.chooseByKeyboard("Go to line 4")
	u.types("      total: (map(.qty | tonumber? // 0")
	u.sees("is not a valid jq program")
	u.types(") | add)")
	u.sees("Goes to erp (matches all-orders)")
	u.sees("Would be sent as 0001-orders.json")
	u.retype("File erp.jq", "{tax: (3 + 4), orders: .}\n")
	u.sees(`"tax": 7`)
	u.inspect("workbench-repaired")
	u.pictureForReadme()
	u.Emulate("light", width, 800)
	u.fill("#inputs input:not([type])", "other.csv")
	u.sees("Would be sent as 0001-other.json")
	u.fill("#inputs input:not([type])", "orders.csv")
	if sent, _ := os.ReadDir(out); len(sent) > 0 {
		t.Fatalf("the workbench has sent %v", sent)
	}

	u.retype("Name of the new test", "empty-quantity")
	u.chooseByKeyboard("Save as test")
	u.sees("Downloaded empty-quantity.zip")
	u.chooseByKeyboard("Save to draft")
	u.chooseByKeyboard("Download draft")
	await.Until(t, "the edited mapping is downloaded", func() bool {
		mapping, _ := os.ReadFile(filepath.Join(downloads, "erp.jq"))
		return strings.Contains(string(mapping), "3 + 4")
	})
	u.chooseByKeyboard("Deploy version 2")
	u.chooseByKeyboard("Back to the message")
	u.chooseByKeyboard("Resume")

	var sent []byte
	var test *zip.ReadCloser
	await.Success(t, testcluster.Timeout, func() (err error) {
		if sent, err = os.ReadFile(filepath.Join(out, "0001-orders.json")); err == nil { // no run has taken a number
			test, err = zip.OpenReader(filepath.Join(downloads, "empty-quantity.zip"))
		}
		return err
	})
	defer test.Close()
	must(t, os.CopyFS(n.folder("repaired"), test))
	for file, want := range map[string]string{"tests/empty-quantity/expected/erp/0001-orders.json": string(sent), "erp.jq": "{tax: (3 + 4), orders: .}\r\n"} {
		if got, err := os.ReadFile(filepath.Join(n.Dir, "repaired", file)); string(got) != want {
			t.Errorf("%s: got %.100q, %v; want %.100q", file, got, err, want)
		}
	}
	n.Run("test", "repaired")
	must(t, os.CopyFS(filepath.Join(shop, "tests"), os.DirFS(n.folder("repaired/tests"))))
	if report, err := n.Try("test", "shop"); err == nil || !strings.Contains(report, "record 337") {
		t.Errorf("the test must fail without the repair: %v, %s", err, report)
	}
	report, _ := n.Try("test", "step", "-f", "shop/app.yaml", "--location", "orders", "shop/tests/empty-quantity/input/orders.csv")
	if _, input, _ := strings.Cut(report, "input of step 2 (transform)"); !strings.Contains(input, `"sku":"PENCIL-01"`) {
		t.Errorf("test step does not show the failed step's input:\n%s", report)
	}
	if !strings.Contains(report, `| {"order":"PO-1169","sku":"PENCIL-17","qty":""}`) {
		t.Errorf("test step does not show the failed record:\n%s", report)
	}
}

// pictureForReadme writes the source of docs/images/workbench.png.
func (u user) pictureForReadme() {
	if *screenshots == "" {
		return
	}
	u.Emulate("light", 1440, 1120)
	u.Run(`document.activeElement.blur(); scrollTo(0, 0)`)
	var shot struct{ Data []byte }
	u.Call("Page.captureScreenshot", nil, &shot)
	writeFile(u.t, string(shot.Data), *screenshots, "workbench.png")
}

// startDev runs fairlead dev in a machine's directory, and returns the URL of its console.
func startDev(t testing.TB, m *testcluster.Machine) string {
	dev := m.Command("dev", "--listen", m.Address(2))
	log, err := os.Create(m.LogFile())
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	dev.Stdout, dev.Stderr = log, log
	if err := dev.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = dev.Process.Signal(os.Interrupt)
		_ = dev.Wait()
	})
	await.Until(t, "dev has deployed", func() bool {
		text, _ := os.ReadFile(m.LogFile())
		return strings.Contains(string(text), "deployed")
	})
	return "http://" + m.Address(2)
}

func TestWorkbenchUnderDev(t *testing.T) {
	u := user{chromium.Start(t), t}
	m := testcluster.NewMachine(t)
	m.Run("init", "--recipe", "enrich-from-api")
	recipe, err := os.ReadFile(filepath.Join(m.Dir, "app.yaml"))
	must(t, err)
	source := strings.ReplaceAll(string(recipe), "https://crm.example.com", "http://"+m.Address(3))
	writeFile(t, source, m.Dir, "app.yaml")
	u.Open(startDev(t, m) + "/workbench")
	u.sees("Paste an input")
	u.inspect("workbench-empty")

	u.fill("#tests", "unknown-customer")
	u.sees("1 failed")
	u.fill("#tests", "sample")
	u.sees("2 messages would be sent")
	u.inspect("workbench-call")
	u.Run(`document.querySelector("#stages .fields button").click()`)
	u.sees("has no response for order.json")
	u.chooseByKeyboard("Add response")
	u.types(`{"name": "<img src=x>"}`)
	u.sees("2 messages would be sent")
	u.sees(`"name": "<img src=x>"`)

	u.fill("[name=test]", "sample")
	u.click("Save as test")
	u.sees("already exists")
	u.fill("[name=test]", "markup")
	u.click("Save as test")
	u.sees("Saved the test in")
	m.Run("test", "--run", "markup")

	writeFile(t, strings.ReplaceAll(source, "{{filename}}", "new-{{filename}}"), m.Dir, "app.yaml")
	u.Await(`dispatchEvent(new Event("focus")) && document.body.innerText.includes("Would be sent as new-order.json")`)

	u.fill("#entry", "port erp")
	u.Run(`{
		const files = new DataTransfer();
		files.items.add(new File(["5"], "five.json"));
		const input = Object.assign(document.querySelector("#inputs [type=file]"), { files: files.files });
		input.dispatchEvent(new Event("change"));
	}`)
	u.sees("Would be sent as new-five.json")
	u.sees("1 message would be sent")
	for _, program := range []string{". * 1000", ". + 234"} {
		u.click("Add step")
		u.fill("#stages textarea", "step: transform\nwith: {program: '"+program+"'}")
	}
	u.sees("5234")
	u.Run(`[...document.querySelectorAll("button")].findLast((b) => b.textContent === "Move up" && b.checkVisibility()).click()`)
	u.sees("239000")
	u.click("Remove")
	u.sees("5000")
	u.fill("#stages textarea", "step: transform\nwith: {program: 'until(false; .)'}")
	u.sees("Running…")
	u.fill("#stages textarea", "step: transform\nwith: {progam: '.'}")
	u.sees("did you mean program?")
}

func TestWorkbenchFollowsEditsThatAreCopiedToTheFiles(t *testing.T) {
	u := user{chromium.Start(t), t}
	m := testcluster.NewMachine(t)
	writeShop(t, m.Dir)
	u.Open(startDev(t, m) + "/workbench")
	u.fill("#inputs textarea", orderRows(1, 0))
	u.fill("[data-file]", "{tax: (3 + 4), orders: .}") // the saved file gets a final newline
	u.fill("[aria-label$='step 2']", "step: transform\nwith: {program: '40 + 2'}")
	u.sees(`"orders": 42`)

	copyMapping := func(mapping, result string) {
		writeFile(t, mapping, m.Dir, "erp.jq")
		u.Await(fmt.Sprintf(`dispatchEvent(new Event("focus")) && document.body.innerText.includes(%q)`, result))
	}
	copyMapping("{tax: (3 + 4), orders: .}\n", "still has edits")
	u.sees(`"tax": 7`)
	copyMapping("{tax: (4 + 4), orders: .}\n", `"tax": 8`)
	u.sees(`"orders": 42`) // the edit that was not copied
	u.fill("[name=test]", "copied")
	u.click("Save as test")
	u.sees("Save your edits to the files before")
}

func TestWorkbenchRunsCommandsOnlyOnRequest(t *testing.T) {
	u := user{chromium.Start(t), t}
	m := testcluster.NewMachine(t)
	writeShop(t, m.Dir)
	log := filepath.Join(m.Dir, "runs.log")
	writeFile(t, "#!/bin/sh\necho >> '"+log+"'\nexec cat\n", m.Dir, "commands", "post")
	must(t, os.Chmod(filepath.Join(m.Dir, "commands", "post"), 0o700))
	writeFile(t, shopApplication+"      - {step: command, with: {run: [post]}}\n", m.Dir, "app.yaml")
	expect := func(text string, runs int) {
		t.Helper()
		u.sees(text)
		if got, _ := os.ReadFile(log); len(got) != runs {
			t.Fatalf("the command has run %d times, want %d", len(got), runs)
		}
	}
	url := startDev(t, m)
	u.Open(url + "/workbench")
	u.fill("#inputs textarea", orderRows(1, 0))
	expect("really run it", 0)
	u.chooseByKeyboard("Run")
	expect("1 message would be sent", 1)
	u.fill("[data-file]", "{tax: (3 + 4)}")
	expect("Choose Run", 1)
	u.inspect("workbench-command")
	u.fill("[name=test]", "posted")
	u.click("Save as test")
	expect(`"tax": 7`, 2)
	refusesOtherSites(t, url)
	expect("Saved the test", 2)
}

// refusesOtherSites sends fairlead dev the requests that a page of another site could cause.
func refusesOtherSites(t *testing.T, url string) {
	request := runAt("erp", "")
	request.RunPrograms = true
	body, err := json.Marshal(request)
	must(t, err)
	for name, value := range map[string]string{"Origin": "http://other.test", "Sec-Fetch-Site": "same-site", "Host": "other.test", "Content-Type": "text/plain"} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url+"/v1/workbench/run", bytes.NewReader(body))
		must(t, err)
		r.Header.Set("Content-Type", "application/json")
		r.Header.Set(name, value)
		r.Host = r.Header.Get("Host")
		response, err := httpClient.Do(r)
		must(t, err)
		must(t, response.Body.Close())
		if response.StatusCode != http.StatusForbidden && response.StatusCode != http.StatusUnsupportedMediaType {
			t.Errorf("%s: %s: got %s, want a refusal", name, value, response.Status)
		}
	}
}

func TestWorkbenchHandsOverEditsToAMergedDeployment(t *testing.T) {
	u := user{chromium.Start(t), t}
	n := startNode(t, "node-a", "cluster", "init", "edi", "--profile", testcluster.LongLeaseProfile)
	writeShop(t, n.folder("shop"))
	n.folder("shop/in")
	n.folder("shop/out")
	n.Run("deploy", "shop/app.yaml", "--set", "counters.invoice.digits=5")
	u.Open(n.url + "/workbench?application=shop&port=shop.erp")
	u.click("Sign in")
	u.fill("[name=token]", tokenIn.FindString(n.Run("token", "create", "admin", "--role", "admin")))
	u.Run("document.forms[0].submit()")
	u.Await(`document.querySelector("#entry")?.value === "port erp"`)

	u.Call("Page.setDownloadBehavior", map[string]any{"behavior": "allow", "downloadPath": n.folder("downloads")}, nil)
	u.fill("#inputs textarea", "1")
	u.fill("[aria-label$='step 1']", "step: transform\nwith: {program: '40 + 2'}")
	u.fill("[name=test]", "sum")
	u.click("Save as test")
	u.sees("make these edits in your files")
	u.Await(`((text) => text.includes("40 + 2") && !text.includes("replaces"))(document.querySelector("#saved").innerText)`)
	u.inspect("workbench-edits")
	var test *zip.ReadCloser
	await.Success(t, testcluster.Timeout, func() (err error) {
		test, err = zip.OpenReader(filepath.Join(n.Dir, "downloads", "sum.zip"))
		return err
	})
	defer test.Close()
	if diff, err := fs.ReadFile(test, "sum.diff"); !strings.Contains(string(diff), "40 + 2") || strings.Contains(string(diff), "base_directory") {
		t.Errorf("got %s, %v; want only the edited lines", diff, err)
	}
}

// BenchmarkWorkbenchEdit measures the time from a keystroke to the frame that shows its result, for 100 KB
// of CSV and three steps. The goal is 300 ms, and the baseline is one run of fairlead test.
func BenchmarkWorkbenchEdit(b *testing.B) {
	browser := chromium.Start(b)
	m := testcluster.NewMachine(b)
	rows := orderRows(5000, 0)
	writeShop(b, m.Dir)
	writeFile(b, rows, m.Dir, "tests", "large", "input", "orders.csv")
	m.Run("test", "--update")
	browser.Emulate("light", 1440, 900)
	browser.Open(startDev(b, m) + "/workbench")
	browser.Await(idle)
	browser.Run(`globalThis.type = (area, text, result) => new Promise((resolve) => {
		const stages = document.querySelector("#stages");
		new MutationObserver((_, observer) => {
			if (!stages.textContent.includes(result)) return;
			observer.disconnect();
			requestAnimationFrame(() => setTimeout(resolve));
		}).observe(stages, { childList: true, subtree: true });
		area.value = text;
		area.dispatchEvent(new Event("input", { bubbles: true }));
	})`)
	browser.Run(fmt.Sprintf(`type(document.querySelector("#inputs textarea"), %q, "Would be sent")`, rows))
	start := time.Now()
	m.Run("test")
	baseline := time.Since(start)
	for i := 0; b.Loop(); i++ {
		browser.Run(fmt.Sprintf(`{
			const area = document.querySelector("[aria-label$='step 2']");
			type(area, area.value.replace(/total\d*/, "total%d"), '"total%[1]d"');
		}`, i))
	}
	b.ReportMetric(b.Elapsed().Seconds()/float64(b.N)/baseline.Seconds(), "x-fairlead-test")
}
