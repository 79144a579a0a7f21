package console

import (
	"encoding/json"
	"fmt"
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

// The steps share one node and one browser, and each builds on the one before.
func TestEditor(t *testing.T) {
	u := user{chromium.Start(t), t}
	n := startNode(t, "node-a", "cluster", "init", "edi", "--profile", testcluster.LongLeaseProfile)
	for _, step := range []func(user, *node){
		needsAnAdmin, createsAWorkingFlow, keepsTheRestOfTheFile, refusesAConcurrentChange, showsErrorsAtTheirLines,
		editsRoutes, storesPasswordsAsSecrets, showsEveryKindOfProperty, obeysReadOnly, acceptsOneOfManyRacingDeployments,
		storesTheFilesOfSteps, editsSteps, editsResponseSteps, testsOnAPossibleOwner, keepsPastedLineBreaks,
	} {
		step(u, n)
	}
}

func needsAnAdmin(u user, n *node) {
	u.Open(n.url + "/edit")
	u.sees("Sign in to edit")
	u.inspect("sign-in")
	for _, path := range []string{"/v1/drafts/edit", "/v1/drafts/test"} {
		if status, reply := n.post(path, "{}"); status != http.StatusForbidden {
			u.t.Errorf("%s without credentials: %d %s", path, status, reply)
		}
	}
	u.signIn(n, "operator")
	if u.Run(`document.querySelector("[href^='/edit']") === null`) != true {
		u.t.Error("an operator is offered the editor")
	}
	u.Open(n.url + "/edit/file")
	u.sees("Editing requires the admin role")
}

func createsAWorkingFlow(u user, n *node) {
	u.signIn(n, "admin")
	in, out := n.folder("in"), n.folder("out")
	u.click("Open the editor")
	u.fill("[name=application]", "default")
	u.inspect("application")
	u.click("Continue")
	u.sees("A flow needs")
	u.inspect("start")
	u.click("New location")
	u.click("Save to draft")
	u.sees("Enter a name.")
	u.fill("[name=name]", "inbox")
	u.fill("[name=adapter]", "file")
	u.fill("input[name=to]", "outbox")
	u.fill("[name=directory]", in+"-missing")
	u.click("Test connection")
	u.sees("The test failed on node-a")
	u.fill("[name=directory]", in)
	u.click("Test connection")
	u.sees("The test found no error on node-a")
	u.inspect("location")

	u.expandAll()
	u.fill("[name=stable_for]", "0s")
	u.fill("[name=schedule] [name=every]", "soon")
	u.Run(`document.querySelectorAll("details").forEach((d) => (d.open = false))`)
	u.click("Save to draft")
	u.sees("This location has 1 error.")
	u.Await(`document.activeElement.matches("[name=every][aria-invalid=true]") && document.activeElement.parentElement.querySelector(".critical").innerText.includes("soon")`)
	u.inspect("error")
	u.fill("[name=schedule] [name=every]", "100ms")
	u.click("Save to draft")
	u.sees("cannot be deployed yet")
	u.inspect("incomplete")

	u.click("Create port outbox")
	u.fill("[name=adapter]", "file")
	u.fill("[name=directory]", out)
	u.click("Save to draft")
	u.sees("The draft is valid")
	u.inspect("review")
	u.click("Deploy version 1")
	u.sees("Version 1 is deployed")

	must(u.t, os.WriteFile(filepath.Join(n.Dir, "order.csv"), []byte("17 bolts"), 0o600))
	must(u.t, os.Rename(filepath.Join(n.Dir, "order.csv"), filepath.Join(in, "order.csv")))
	await.Until(u.t, "the file is delivered", func() bool {
		names, _ := filepath.Glob(filepath.Join(out, "[^.]*"))
		if len(names) != 1 {
			return false
		}
		content, _ := os.ReadFile(names[0])
		return string(content) == "17 bolts"
	})
}

// handwritten returns a file with comments and several styles.
func handwritten(n *node, every string, attempts int) string {
	return fmt.Sprintf(`# Orders from the shop
hosts:
  main: {clustered: true}   # one node at a time

receive_locations:
  # Ask <b>Anna</b> first
  inbox:
    host: main
    adapter: file
    endpoint: {directory: %[1]s/in}
    schedule: {every: %[2]s} # agreed with the shop
    to: [outbox]

send_ports:
  outbox:
    host: main
    adapter: file
    endpoint:
      directory: %[1]s/out
    retry:
      attempts: %[3]d
`, n.Dir, every, attempts)
}

func (n *node) mustDeploy(source string, flags ...string) {
	n.t.Helper()
	if out, err := n.deploy(source, flags...); err != nil {
		n.t.Fatalf("%v\n%s", err, out)
	}
}

func (n *node) runs(want string) {
	n.t.Helper()
	if got := n.Run("application", "show"); got != want {
		n.t.Fatalf("the deployed file is\n%s\nwant\n%s", got, want)
	}
}

func keepsTheRestOfTheFile(u user, n *node) {
	n.mustDeploy(handwritten(n, "1s", 3), "--base", "1")
	u.Open(n.url + "/locations/inbox")
	u.click("Edit")
	u.fill("[name=schedule] [name=every]", "2s")
	u.inspect("edit")
	if page := u.Run("fetch(location.href).then((r) => r.text())").(string); strings.Contains(page, "Anna") || strings.Contains(page, n.Dir) {
		u.t.Error("the page contains the deployment file")
	}
	u.click("Save to draft")
	u.click("Deploy version 3")
	u.sees("Version 3 is deployed")
	n.runs(handwritten(n, "2s", 3))

	u.Run("URL.createObjectURL = (blob) => ((globalThis.saved = blob), '#'); HTMLAnchorElement.prototype.click = () => {}")
	u.click("Download")
	if got := u.Run("saved.text()"); got != handwritten(n, "2s", 3) {
		u.t.Errorf("downloaded\n%s", got)
	}
}

func refusesAConcurrentChange(u user, n *node) {
	u.Open(n.url + "/edit/locations/inbox")
	u.fill("[name=schedule] [name=every]", "3s")
	u.click("Save to draft")
	u.sees("The draft is valid")
	n.mustDeploy(handwritten(n, "2s", 7)) // after the review, so only the node can notice
	u.click("Deploy version 4")
	u.sees("Version 4 was deployed while you were editing")
	u.inspect("conflict")
	n.runs(handwritten(n, "2s", 7))
	u.click("Apply my edits to version 4")
	u.click("Deploy version 5")
	u.sees("Version 5 is deployed")
	n.runs(handwritten(n, "3s", 7))

	// Edits to the same entry are not combined.
	u.click("inbox")
	u.fill("[name=schedule] [name=every]", "4s")
	n.mustDeploy(handwritten(n, "5s", 7))
	u.click("Save to draft")
	u.click("Apply my edits to version 6")
	u.sees("also changed receive_locations.inbox")
	u.click("Discard draft")
	u.sees("No changes")

	if out, err := n.deploy(handwritten(n, "6s", 7), "--base", "5"); err == nil || !strings.Contains(out, "current deployment is 6") {
		u.t.Errorf("deploy --base 5: got %v, %s", err, out)
	}
	n.runs(handwritten(n, "5s", 7))
}

func showsErrorsAtTheirLines(u user, n *node) {
	u.Open(n.url + "/edit/ports/outbox")
	u.fill("[name=attempts]", "8")
	u.click("YAML")
	u.Await(`document.querySelector(".yaml textarea")?.value.includes("attempts: 8") === true`)
	entry := u.Run(`document.querySelector(".yaml textarea").value`).(string)
	u.fill(".yaml textarea", entry+"in_doubt: guess\n")
	u.click("Save to draft")
	u.sees("Line 7: in_doubt")
	u.inspect("yaml")
	u.fill(".yaml textarea", entry+"in_doubt: suspend # payments\n")
	u.click("Save to draft")
	u.sees("The draft is valid")

	u.click("Edit as YAML")
	want := handwritten(n, "5s", 8) + "    in_doubt: suspend # payments\n"
	u.Await(fmt.Sprintf(`document.querySelector(".yaml textarea")?.value === %q`, want))
	u.fill(".yaml textarea", strings.Replace(want, "to: [outbox]", "to: [nowhere]", 1))
	u.click("Save to draft")
	u.sees("Line 12: receive_locations.inbox.to[0]")
	u.inspect("file")
	u.fill(".yaml textarea", want+"# The end\n")
	u.click("Save to draft")
	u.click("Deploy version 7")
	u.sees("Version 7 is deployed")
	n.runs(want + "# The end\n")
}

func editsRoutes(u user, n *node) {
	u.Open(n.url + "/routes")
	u.click("New route")
	u.fill("[name=name]", "all")
	u.fill("input[name=to]", "outbox")
	u.click("Save to draft")
	u.sees("can never apply")
	u.click("Save with errors")
	u.sees("route 1: can never apply")
	u.inspect("unused-route")
	u.click("inbox")
	u.click("Remove from to")
	u.click("Save to draft")
	u.click("Deploy version 8")
	u.sees("Version 8 is deployed")
	if file := n.Run("application", "show"); !strings.Contains(file, "routes:\n  - name: all\n    to: [outbox]\n") || strings.Count(file, "[outbox]") != 1 {
		u.t.Errorf("the route does not replace the location's ports:\n%s", file)
	}
	u.Open(n.url + "/events")
	u.sees("deployment 8 from console edit of app.yaml") // marked once, although version 7 was an edit too
	u.Open(n.url + "/routes")
	u.click("Edit")
	u.click("Delete")
	u.sees("cannot be deployed yet")
	u.click("Discard draft")
	u.sees("No changes")
}

func storesPasswordsAsSecrets(u user, n *node) {
	// The location is disabled, so nothing connects.
	partner := "  partner: {host: main, adapter: ftp, enabled: false, to: [outbox], endpoint: {address: \"" + strings.TrimPrefix(n.url, "http://") + "\", user: edi, password: old-pass}}\n"
	n.mustDeploy(strings.Replace(handwritten(n, "5s", 8), "\nsend_ports:", partner+"\nsend_ports:", 1))
	u.Open(n.url + "/edit/locations/partner")
	u.sees("Remove the value from the file")
	u.inspect("secret")
	if u.Run(`document.documentElement.outerHTML.includes("old-pass") || [...document.querySelectorAll("input, textarea")].some((e) => e.value.includes("old-pass"))`) != false {
		u.t.Error("the form shows the password")
	}
	u.fill("[name=password]", "new-pass")
	u.click("Save to draft")
	u.click("Deploy version 10")
	u.sees("Version 10 is deployed")
	if file := n.Run("application", "show"); strings.Contains(file, "-pass") || !strings.Contains(file, `password: "${secret:partner.password.`) {
		u.t.Errorf("want a reference instead of the password:\n%s", file)
	}

	// A discarded draft neither changes the secret in use nor leaves its own behind.
	before := n.Run("secret", "list", "-o", "json")
	u.click("partner")
	u.fill("[name=password]", "discarded")
	u.click("Save to draft")
	u.click("Discard draft")
	u.sees("No changes")
	if after := n.Run("secret", "list", "-o", "json"); after != before {
		u.t.Errorf("the secrets changed from %s to %s", before, after)
	}

	// Enter after a reference is not part of the password.
	u.click("partner")
	u.Await(idle + ` && document.querySelector("[name=password]") !== null`)
	u.fill("[name=password]", fmt.Sprintln(u.Run(`document.querySelector("[name=password]").value`)))
	u.click("Save to draft")
	u.sees("No changes")
}

func showsEveryKindOfProperty(u user, n *node) {
	for _, kind := range []string{"locations", "ports"} {
		u.Open(n.url + "/edit/" + kind)
		u.Await(idle)
		for _, adapter := range u.Run(`[...document.querySelector("[name=adapter]").options].slice(1).map((o) => o.value)`).([]any) {
			u.fill("[name=adapter]", adapter.(string))
			if adapter != "discard" && u.Run(`document.querySelectorAll("#workspace .card")[1].querySelector("[aria-required=true]")?.checkVisibility()`) != true {
				u.t.Errorf("the form for %s %s shows no required property", adapter, kind)
			}
		}
	}

	// An adapter from elsewhere may have maps, references and lists of objects.
	u.Run(`import("/assets/editor-fields.js").then((m) => {
		const root = {type: "object", $defs: {rule: {type: "object", properties: {size: {type: "integer"}, on: {type: "boolean"}}}}, properties: {
			headers: {type: "object", additionalProperties: {type: "string"}}, rules: {type: "array", items: {$ref: "#/$defs/rule"}}}};
		const was = {headers: {kept: "1"}}, f = m.field(root, was, {name: "all", root});
		document.querySelector("#workspace").replaceChildren(f.node);
		globalThis.changes = () => JSON.stringify(m.changesBetween(was, f.read()));
		globalThis.controlOf = (finding) => m.place(f, finding).name;
	})`)
	u.click("Add to headers")
	u.fill("[name='headers key']", "a.b")
	u.fill("[name='headers value']", "2")
	u.click("Add to rules")
	u.fill("[name=size]", "3")
	u.fill("[name=on]", "false")
	if got, want := u.Run("changes()"), `[{"path":["headers","a.b"],"value":"2"},{"path":["rules"],"value":[{"size":3,"on":false}]}]`; got != want {
		u.t.Errorf("got the changes %v, want %s", got, want)
	}
	if got := u.Run(`controlOf('.headers."a.b": wrong') + ", " + controlOf(".rules[0].on: wrong")`); got != "headers value, on" {
		u.t.Errorf("the errors are shown at %v", got)
	}
	u.Run(`import("/assets/editor-dom.js").then((m) => m.leave("/edit"))`)
	u.sees("No changes")
}

func acceptsOneOfManyRacingDeployments(u user, n *node) {
	var sources []string
	for attempts := range 4 {
		sources = append(sources, handwritten(n, "7s", attempts))
	}
	list, err := json.Marshal(sources)
	must(u.t, err)
	got := u.Run(fmt.Sprintf(`import("/assets/api.js").then((m) => Promise.all(%s.map((source) =>
		m.call("/v1/deployments", {source, base: 11}).then((r) => r.status, (e) => e.problem.status)))).then((all) => all.sort().join())`, list))
	if got != "200,409,409,409" {
		u.t.Errorf("got the statuses %v, want one success and three conflicts", got)
	}
}

func obeysReadOnly(u user, n *node) {
	n.Run("cluster", "set", "console.read_only=true")
	u.Open(n.url + "/deployments")
	u.sees("turned off by the setting console.read_only")
	if u.Run(`document.querySelector("main [href^='/edit'], main [data-post]") === null`) != true {
		u.t.Error("the page offers editing or rollback")
	}
	for _, path := range []string{"/v1/deployments", "/v1/deployments/2/restore", "/v1/drafts/edit", "/v1/drafts/test"} {
		got := u.Run(fmt.Sprintf(`import("/assets/api.js").then((m) => m.call(%q, {})).then(() => "accepted", (e) => e.message)`, path))
		if !strings.Contains(fmt.Sprint(got), "console.read_only") {
			u.t.Errorf("%s: %v", path, got)
		}
	}
	n.mustDeploy(handwritten(n, "9s", 8))
	n.Run("cluster", "unset", "console")
}

func testsOnAPossibleOwner(u user, n *node) {
	token := regexp.MustCompile(`fairlead_join_\S+`).FindString(n.Run("cluster", "token"))
	startNode(u.t, "node-b", "cluster", "join", n.Address(1), token)
	await.Until(u.t, "node-a knows the adapters of node-b", func() bool {
		return u.Run(`fetch("/v1/nodes").then((r) => r.json()).then((all) => all.some((n) => n.name === "node-b" && n.adapters.length > 0))`) == true
	})
	u.Open(n.url + "/hosts")
	u.click("New host")
	u.fill("[name=name]", "remote")
	u.expandAll()
	u.click("Add to possible_owners")
	u.fill("input[name=possible_owners]", "node-b")
	u.inspect("host")
	u.click("Save to draft")
	u.click("outbox")
	u.fill("[name=host]", "remote")
	u.click("Test connection")
	u.sees("The test found no error on node-b")

	// A test has the same limits as a deployment.
	u.fill("[name=directory]", "${secret:missing}")
	u.click("Test connection")
	u.Await(`document.activeElement.matches("[name=directory][aria-invalid=true]")`)
	u.fill("[name=adapter]", "smtp")
	u.expandAll()
	for name, value := range map[string]string{"address": strings.TrimPrefix(n.url, "http://"), "from": "a@example.com", "to": "b@example.com", "user": "edi"} {
		u.fill("input[name="+name+"]", value)
	}
	u.click("Add to token_command")
	u.fill("input[name=token_command]", "/bin/true")
	u.click("Test connection")
	u.sees("endpoint.token_command: /bin/true is not in")
}
