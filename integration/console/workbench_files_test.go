package console

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

func TestWorkbenchSavesToTheApplicationsFiles(t *testing.T) {
	u := user{chromium.Start(t), t}
	m := testcluster.NewMachine(t)
	app, ports, _ := strings.Cut(shopApplication, "send_ports:")
	ports = "# Ports of the shop\n\nsend_ports:" + ports
	writeFile(t, app, m.Dir, "app.yaml")
	writeFile(t, ports, m.Dir, "ports.yaml")
	writeFile(t, "{tax: 19}\r\n", m.Dir, "erp.jq")
	writeFile(t, "code,rate\nDE,19.90\n", m.Dir, "rates.csv")
	expect := func(name, want string) {
		t.Helper()
		if got, err := os.ReadFile(filepath.Join(m.Dir, name)); string(got) != want {
			t.Fatalf("%s is %q, %v; want %q", name, got, err, want)
		}
	}
	u.Open(startDev(t, m) + "/workbench")
	u.fill("#inputs textarea", orderRows(3, 0))
	u.sees("3 records in, 2 out")

	const portStep = "[aria-label='Send port erp, step 1']"
	u.Await(`document.querySelector("` + portStep + `").value.includes("# agreed with accounting")`)
	u.fill(portStep, "step: transform # agreed with accounting\nfiles: [erp.jq, rates.csv]\nwith: {program_file: erp.jq, tables: {r: rates.csv}}\n")
	u.fill("[data-file]", "$tables.r.DE.rate == 19\n")
	u.sees("never equals 19")
	u.inspect("workbench-warning")
	u.click("Save to files")
	u.sees("Saved erp.jq, ports.yaml.")
	expect("app.yaml", app)
	expect("erp.jq", "$tables.r.DE.rate == 19\r\n")
	ports = strings.NewReplacer("erp.jq]", "erp.jq, rates.csv]", "erp.jq}", "erp.jq, tables: {r: rates.csv}}").Replace(ports)
	expect("ports.yaml", ports)

	// A change elsewhere is kept if it is outside the edited steps, and otherwise prevents saving.
	u.fill("[aria-label$='step 2']", "step: transform\nwith: {program_file: count.jq}")
	u.sees("count.jq is not listed")
	u.Run(`{
		const files = new DataTransfer();
		files.items.add(new File(["length * 1111"], "count.jq"));
		Object.assign(document.querySelectorAll("#stages [type=file]")[1], { files: files.files }).dispatchEvent(new Event("change"));
	}`)
	u.sees("3333")
	changed := strings.Replace(app, "group_by", "sort | group_by", 1)
	writeFile(t, changed, m.Dir, "app.yaml")
	u.click("Save to files")
	u.sees("a step of orders has been changed elsewhere")
	expect("app.yaml", changed)
	expect("count.jq", "")
	writeFile(t, "# Reviewed\n"+app, m.Dir, "app.yaml")
	u.click("Save to files")
	u.sees("Saved app.yaml, count.jq.")
	expect("count.jq", "length * 1111")
	before, _, _ := strings.Cut(app, "with:\n")
	_, after, _ := strings.Cut(app, "routes:")
	expect("app.yaml", "# Reviewed\n"+before+"with: {program_file: count.jq}\n        files: [\"count.jq\"]\nroutes:"+after)

	u.fill("[data-file='count.jq']", "length *")
	u.sees("not a valid jq program")
	u.click("Save to files")
	u.sees("Nothing was saved")
	expect("count.jq", "length * 1111")

	u.fill("[data-file='count.jq']", "length * 2222")
	u.sees("6666")
	writeFile(t, "length", m.Dir, "count.jq")
	u.click("Save to files")
	u.sees("count.jq has been changed elsewhere")
	expect("count.jq", "length")
}

func TestWorkbenchMovesAStepWithItsComments(t *testing.T) {
	u := user{chromium.Start(t), t}
	m := testcluster.NewMachine(t)
	const (
		head   = "send_ports:\n  out: {adapter: discard}\nreceive_locations:\n  in:\n    adapter: file\n    endpoint: {directory: in}\n    to: [out]\n    steps:\n"
		double = "      # Double it\n      - step: transform\n        with: {program: '. * 2'}\n"
		add    = "      # Add the fee\n      - step: transform\n        with: {program: '. + 1'}\n"
	)
	writeFile(t, head+double+add, m.Dir, "app.yaml")
	u.Open(startDev(t, m) + "/workbench")
	u.fill("#inputs textarea", "1000")
	u.sees("2001")
	u.fill("[aria-label$='step 2']", "step: transform\nwith: {program: '. + 7'}\n")
	u.Run(`[...document.querySelectorAll("button")].findLast((b) => b.textContent === "Move up" && b.checkVisibility()).click()`)
	u.sees("2014")
	u.click("Save to files")
	u.sees("Saved app.yaml.")
	want := head + strings.Replace(add, "+ 1", "+ 7", 1) + double
	if got, err := os.ReadFile(filepath.Join(m.Dir, "app.yaml")); string(got) != want {
		t.Errorf("the file is\n%s\n%v", got, err)
	}
}

func TestAMessageIsCorrectedUnderDev(t *testing.T) {
	u := user{chromium.Start(t), t}
	m := testcluster.NewMachine(t)
	writeFile(t, `send_ports: {out: {adapter: discard}}
receive_locations:
  in: {adapter: file, endpoint: {directory: in, stable_for: 0s}, to: [out], steps: [{step: transform, with: {program: .}}]}
`, m.Dir, "app.yaml")
	writeFile(t, "{broken", m.Dir, "in", "order.json")
	n := &node{m, t, startDev(t, m)}
	u.Open(n.url + "/")
	const suspended = `fetch("/v1/messages?state=suspended").then((r) => r.json()).then((list) => list.messages[0]?.id ?? "")`
	u.Await(suspended + `.then(Boolean)`)
	u.Open(n.url + "/messages/" + u.Run(suspended).(string))
	u.click("Correct content")
	u.Await(`!document.querySelector("dialog fieldset").disabled`)
	u.Run(`document.querySelector("dialog textarea").value = "{}"; document.querySelector("dialog button").click()`)
	u.sees("would be sent to out")
	u.Run(`document.querySelector("dialog .primary").click()`)
	u.sees("Replaces")
}
