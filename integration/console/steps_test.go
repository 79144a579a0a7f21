package console

import (
	"os"
	"path/filepath"
	"strings"
)

const handwrittenSteps = `    steps:
      # Ask the bank first
      - step: set
        files: [maps/order.xsl]
        with: {properties: {kind: '"order"'}}
      - step: command # agreed with the shop
        when: location == "other"
        with: {run: [convert], env: {TOKEN: step-canary}}
`

func withSteps(n *node) string {
	return strings.Replace(handwritten(n, "9s", 8), "    to: [outbox]\n", "    to: [outbox]\n"+handwrittenSteps, 1)
}

// storesFile checks the stylesheet that the node has for the current deployment.
func (n *node) storesFile(want string) {
	n.t.Helper()
	dir := n.t.TempDir()
	n.Run("application", "show", "--dir", dir)
	if got, err := os.ReadFile(filepath.Join(dir, "maps", "order.xsl")); string(got) != want {
		n.t.Fatalf("the stored file is %q, %v; want %q", got, err, want)
	}
	if out := n.Run("deploy", filepath.Join(dir, "deployment.yaml")); !strings.Contains(out, "unchanged") {
		n.t.Fatalf("the saved deployment differs: %s", out)
	}
}

func storesTheFilesOfSteps(u user, n *node) {
	stylesheet := filepath.Join(n.folder("maps"), "order.xsl")
	if out, err := n.deploy(withSteps(n)); err == nil || !strings.Contains(out, `files[0]: "maps/order.xsl" does not exist`) {
		u.t.Fatalf("deploy without the file: got %v, %s", err, out)
	}
	must(u.t, os.WriteFile(stylesheet, []byte("first"), 0o600))
	n.mustDeploy(withSteps(n))
	must(u.t, os.WriteFile(stylesheet, []byte("second"), 0o600))
	if out := n.Run("application", "diff", "app.yaml"); out != "file maps/order.xsl: content has changed (6 bytes, was 5)\n  - first\n  + second\n" {
		u.t.Errorf("got the differences %q", out)
	}
	n.mustDeploy(withSteps(n))
	for credentials, want := range map[string]bool{"include": true, "omit": false} {
		page := u.Run(`fetch("/deployments", {credentials: "` + credentials + `"}).then((r) => r.text())`).(string)
		if !strings.Contains(page, "maps/order.xsl") || strings.Contains(page, "- first") != want {
			u.t.Errorf("credentials %s: the page should show the file's lines: %v", credentials, want)
		}
	}
	n.storesFile("second")
	n.Run("application", "rollback")
	n.storesFile("first")
}

func editsSteps(u user, n *node) {
	const showsCanary = `document.documentElement.outerHTML.includes("step-canary") || [...document.querySelectorAll("input, textarea")].some((e) => e.value.includes("step-canary"))`
	u.Open(n.url + "/locations/inbox")
	u.sees("maps/order.xsl")
	if u.Run(showsCanary) != false {
		u.t.Error("the location's page shows a step's secret")
	}
	u.click("Edit")
	u.fill("input[name=files]", "maps/new.xsl")
	if u.Run(showsCanary) != false {
		u.t.Error("the form shows a step's secret")
	}
	u.click("Save to draft")
	u.Await(`document.activeElement.matches("[name=files][aria-invalid=true]")`)
	u.sees("is not stored with the deployment that you are editing")
	u.inspect("steps")
	u.fill("input[name=files]", "maps/order.xsl")
	u.fill("[name=when]", "false")
	u.click("Save to draft")
	u.sees("The draft is valid")
	u.Run(`[...document.querySelectorAll("button")].find((b) => b.textContent.startsWith("Deploy version")).click()`)
	u.sees("is deployed.")
	want := strings.Replace(withSteps(n), `location == "other"`, `"false"`, 1)
	if got := n.Run("application", "show"); !strings.Contains(got, want) {
		u.t.Errorf("the deployed file is\n%s\nwant\n%s", got, want)
	}
	n.storesFile("first")

	u.click("inbox")
	u.click("Move down")
	u.click("Add step")
	u.fill("[name=step]", "filter")
	u.fill("[name=keep]", "true")
	u.click("Save to draft")
	u.sees("steps are command, set, filter")
	u.click("Discard draft")
	u.sees("No changes")
	n.mustDeploy(handwritten(n, "9s", 8))
}

func editsResponseSteps(u user, n *node) {
	source := handwritten(n, "9s", 8) + `  lookup:
    host: main
    adapter: http
    endpoint: {url: "` + n.url + `/unused"}
    response_to: [outbox]
    response_steps:
      - step: filter # agreed with the shop
        with: {keep: "true"}
`
	n.mustDeploy(source)
	u.Open(n.url + "/edit/ports/lookup")
	u.fill(".step [name=keep]", "false")
	u.Await(`[...document.querySelector(".step [name=step]").options].some((o) => o.text === "split")`)
	u.inspect("response-steps")
	u.click("Save to draft")
	u.sees("The draft is valid")
	u.Run(`[...document.querySelectorAll("button")].find((b) => b.textContent.startsWith("Deploy version")).click()`)
	u.sees("is deployed.")
	n.runs(strings.Replace(source, `"true"`, `"false"`, 1))
	n.mustDeploy(handwritten(n, "9s", 8))
}
