package console

import (
	"fmt"
	"strings"
)

func (u user) press(key string, code int, text string) {
	u.Call("Input.dispatchKeyEvent", map[string]any{"type": "keyDown", "key": key, "windowsVirtualKeyCode": code, "text": text}, nil)
	u.Call("Input.dispatchKeyEvent", map[string]any{"type": "keyUp", "key": key, "windowsVirtualKeyCode": code}, nil)
}

// activate reaches an element with the Tab key, and presses Enter.
func (u user) activate(selector string) {
	u.t.Helper()
	u.Await(idle)
	for range 100 {
		u.press("Tab", 9, "")
		if u.Run(fmt.Sprintf("document.activeElement.matches(%q)", selector)) == true {
			u.press("Enter", 13, "\r")
			return
		}
	}
	u.t.Fatalf("the keyboard does not reach %s", selector)
}

func (u user) doesNotSee(texts ...string) {
	u.t.Helper()
	u.expandAll()
	page := fmt.Sprint(u.Run("content.innerText"))
	for _, text := range texts {
		if strings.Contains(page, text) {
			u.t.Errorf("the page shows %q: %s", text, page)
		}
	}
}

func worksOnAPhone(u user, n *node) {
	u.Emulate("light", 390, 700)
	u.Open(n.url + "/")
	u.sees("sales.warehouse-north-america")
	u.Await(`[...document.querySelectorAll("nav, .flows .scroll")].every((e) => e.scrollWidth <= e.clientWidth)`)
	u.activate("[href='/ports/sales.erp']")
	u.sees("Proof of delivery")
	u.activate("#more")
	u.activate("nav [href='/events']")
	u.sees("Item suspended")
	u.inspect("events")

	u.Open(n.url + "/messages?state=suspended")
	u.Run("globalThis.confirm = (text) => !asked.push(text)") // declines
	u.activate("[data-choose]")
	u.activate("#chosen .danger")
	u.Await(`asked[0]?.startsWith("Discard 1 message?")`)
}

const taxFile = `application: tax
send_ports:
  office:
    adapter: http
    endpoint: {url: "%s/", retry_faults: true}
    steps:
      - {step: convert, with: {from: csv, to: json}}
      - step: transform
        with:
          program: |
            map({
              order: .id,
              net: .amount,
              tax: (.amount * %s),
              currency: "EUR"
            })
`

func showsLineDiffs(u user, n *node) {
	n.mustDeploy(fmt.Sprintf(taxFile, n.url, "0.19"))
	changed := fmt.Sprintf(taxFile, n.url, "0.21")
	if out, _ := n.deploy(changed, "--dry-run"); !strings.Contains(out, "\n  -   tax: (.amount * 0.19),\n  +   tax: (.amount * 0.21),\n") {
		u.t.Errorf("the preview has no line diff: %s", out)
	}
	n.mustDeploy(changed)
	u.Open(n.url + "/deployments?application=tax")
	u.Await(`document.querySelector(".differences .added").innerText.includes("0.21")`)
	u.inspect("differences")
}

func asksForTheApplication(u user, n *node) {
	u.Open(n.url + "/edit/ports")
	u.answer(false)
	u.fill("[name=application]", "biling")
	u.click("Continue")
	u.wasAsked("There is no application biling")
	u.answer(true)
	u.fill("[name=application]", "returns")
	u.activate("#choose-application button")
	u.fill("[name=name]", "archive")
	u.fill("[name=adapter]", "file")
	u.fill("[name=directory]", n.folder("returns"))
	u.click("Add step")
	u.fill("[name=step]", "transform")
	u.doesNotSee("Example: {{fairlead.id}}.xml")
	u.fill("[name=program]", "{id}")
	u.click("Save to draft")
	u.sees("step 1: transform\n  program: {id}")
	u.sees("Deployments / returns")
	u.inspect("new-steps")
}

func showsAFinishedDrain(u user, n *node) {
	n.Run("node", "drain", "node-b")
	u.Open(n.url + "/nodes")
	u.sees("Node node-b is drained")
	u.Await(`[...document.querySelectorAll(".badge")].some((e) => e.innerText === "drained")`)
	u.doesNotSee("`")
	u.inspect("drained")
}
