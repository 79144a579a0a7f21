package console

import (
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

const salesFile = `application: sales
hosts: {main: {clustered: true}}
receive_locations:
  orders:
    {host: main, adapter: file, schedule: {every: 200ms}, endpoint: {directory: %q, stable_for: 0s},
     steps: [{step: convert, with: {from: csv, to: json}}]}
routes:
  - {name: domestic, when: 'context["file.name"].startsWith("us")', to: [erp, warehouse-north-america]}
  - {name: export, when: 'context["file.name"].startsWith("eu")', to: [customs]}
send_ports:
  erp: {host: main, adapter: file, endpoint: {directory: %q}}
  warehouse-north-america: {host: main, adapter: file, endpoint: {directory: %q}}
  customs: {host: main, adapter: file, endpoint: {directory: %q}}
`

const billingFile = `application: billing
hosts: {main: {clustered: true}}
receive_locations:
  invoices:
    {host: main, adapter: file, schedule: {every: 200ms}, endpoint: {directory: %q, stable_for: 0s},
     steps: [{step: validate, with: {format: json}}]}
routes: [{name: all, to: [accounting]}]
send_ports:
  accounting: {host: main, adapter: file, endpoint: {directory: %q}}
`

func (n *node) drop(folder, name, content string) {
	n.t.Helper()
	must(n.t, os.WriteFile(filepath.Join(n.Dir, "next"), []byte(content), 0o600))
	must(n.t, os.Rename(filepath.Join(n.Dir, "next"), filepath.Join(n.folder(folder), name)))
}

func (u user) awaitMessages(query string, count int) {
	u.t.Helper()
	u.Await(fmt.Sprintf(`fetch("/v1/messages/export?%s").then((r) => r.text()).then((csv) => csv.trim().split("\n").length === %d)`, query, count+1))
}

func TestApplicationsInTheConsole(t *testing.T) {
	u := user{chromium.Start(t), t}
	n := startNode(t, "node-a", "cluster", "init", "edi", "--profile", testcluster.LongLeaseProfile)
	var other *node
	for _, name := range []string{"node-b", "node-c"} {
		other = startNode(t, name, "cluster", "join", n.Address(1), regexp.MustCompile(`fairlead_join_\S+`).FindString(n.Run("cluster", "token")))
	}
	for i := range 20 {
		n.drop("orders", fmt.Sprintf("us-%02d.csv", i), "item,count\nbolt,4\nnut,8\nwasher,8\n")
		n.drop("invoices", fmt.Sprintf("invoice-%02d.json", i), "{}")
	}
	n.drop("invoices", "invoice-07.json", "broken")
	n.mustDeploy(fmt.Sprintf(salesFile, n.folder("orders"), n.folder("erp"), n.folder("warehouse"), n.folder("customs")))
	n.mustDeploy(fmt.Sprintf(billingFile, n.folder("invoices"), n.folder("accounting")))
	u.signIn(n, "admin")
	u.awaitMessages("state=settled", 39)
	u.awaitMessages("state=suspended", 1)
	for _, step := range []func(user, *node){
		filtersByApplication, worksOnAPhone, mutesAnAlert, editsOneApplication, showsDestructiveSettings, explainsMessages,
		letsATeamEdit, editsImpliedSettings,
	} {
		step(u, n)
	}
	u.signInWith(n, "developer", "--role", "admin")
	for _, step := range []func(user, *node){showsLineDiffs, asksForTheApplication, showsAFinishedDrain} {
		step(u, n)
	}
	staysSignedInOnAnotherNode(u, n, other)
}

func filtersByApplication(u user, n *node) {
	u.Open(n.url + "/")
	u.sees("sales.warehouse-north-america")
	u.sees("nothing sent yet")
	u.sees("1 thing needs attention")
	u.Await(`[...document.querySelectorAll(".box")].every((b) => b.getBBox().width <= b.querySelector("rect").getBBox().width)`)
	u.inspect("flow")
	for _, page := range []string{"/?", "/messages?history=1&", "/locations?", "/routes?", "/hosts?", "/ports?sort=-day&"} {
		u.Open(n.url + page + "application=sales")
		u.sees("sales.") // a node that responds late is missing until the next update
		if text := fmt.Sprint(u.Run("content.innerText")); strings.Contains(text, "billing") {
			u.t.Errorf("%s is not limited to sales: %s", page, text)
		}
	}
	u.inspect("ports")
	u.click("sales.erp")
	u.sees("One bar is")
	u.inspect("charts")
}

func editsOneApplication(u user, n *node) {
	u.Open(n.url + "/routes?find=domestic") // the cluster's second route, and the application's first
	u.click("Edit")
	u.Await(`document.querySelector("[name=name]").value === "domestic"`)
	u.fill("[name=name]", "inland")
	u.click("Save to draft")
	u.sees("The draft is valid")
	u.Open(n.url + "/edit?application=billing")
	u.sees("No changes")
	u.Open(n.url + "/edit/ports/sales.erp")
	u.click("Test connection")
	u.sees("The test found no error")
	u.click("Cancel")
	u.click("Deploy version 3")
	u.sees("is deployed.")
	u.Open(n.url + "/deployments")
	u.inspect("applications")
	u.click("sales")
	u.sees("inland")
}

func showsDestructiveSettings(u user, n *node) {
	u.Open(n.url + "/locations?application=sales")
	u.click("New location")
	u.fill("[name=name]", "partner")
	u.fill("[name=adapter]", "sftp")
	u.Await(`["host_keys", "after_delivery"].every((name) => document.getElementsByName(name)[0].checkVisibility())`)
	u.sees("deleted at the source")
	u.inspect("sftp")
	u.fill("[name=adapter]", "file")
	u.fill("[name=directory]", n.folder("partner"))
	u.click("Save to draft")
	u.sees("directory: " + n.folder("partner"))
	u.sees("deleted at the source")
	u.inspect("addition")
}

func explainsMessages(u user, n *node) {
	u.Open(n.url + "/messages?text=us-03")
	u.click("us-03.csv")
	u.sees("records in 3, out 3, skipped 0")
	u.inspect("counts")
	u.Await(`content.innerText.includes("set track: content") && !content.querySelector("[data-post$=resend], [href*='/content']")`)
	const received = 7 // the column
	var fields []string
	await.Until(u.t, "the export has the time received", func() bool {
		row := u.Run(`fetch("/v1/messages/export?state=suspended").then((r) => r.text()).then((csv) => csv.split("\n")[1])`)
		fields = strings.Split(fmt.Sprint(row), ",")
		return len(fields) > received && fields[received] != ""
	})
	n.drop("invoices", "invoice-07.json", "{}")
	u.awaitMessages("state=settled", 40)
	n.Run("message", "resume", fields[0])
	u.Open(n.url + "/messages/" + fields[0])
	u.sees("Replaced at the source by message")
}

func letsATeamEdit(u user, n *node) {
	n.Run("grant", "add", "billing", "directory:"+n.folder("invoices"), "directory:"+n.folder("accounting"))
	u.signInWith(n, "team", "--applications", "billing:deploy,sales:view")
	u.Open(n.url + "/edit/ports/sales.erp")
	u.sees("requires the deploy right")
	u.Open(n.url + "/edit")
	u.click("all")
	u.fill("[name=name]", "everything")
	u.click("Save to draft")
	u.click("Deploy version 4")
	u.sees("is deployed.")
}

func editsImpliedSettings(u user, n *node) {
	n.mustDeploy(fmt.Sprintf(`application: billing
variables: {target: {directory: %q}}
send_ports: {accounting: {adapter: file, endpoint: "${var:target}"}}
`, n.folder("accounting")))
	u.Open(n.url + "/edit/ports/billing.accounting")
	u.sees("come from one variable")
	u.Open(n.url + "/edit/hosts/billing.main")
	u.Await(`document.querySelector("[name=clustered]")?.value === "true"`)
	u.Open(n.url + "/edit/hosts?application=billing")
	u.fill("[name=name]", "second")
	u.click("Save to draft")
	u.sees("The draft is valid")
}

func TestSignInReturnsToTheLink(t *testing.T) {
	u, m := user{chromium.Start(t), t}, testcluster.NewMachine(t)
	m.Name = "node-a"
	m.Create("cluster", "init", "edi", "--profile", testcluster.LongLeaseProfile)
	m.Start("FAIRLEAD_LISTEN__HTTP_ACCESS=token")
	await.Until(t, "the node is ready", func() bool {
		_, err := m.Try("token", "create", "first")
		return err == nil
	})
	token := strings.Fields(m.Run("token", "create", "night"))[0]
	u.Call("Page.navigate", map[string]any{"url": "http://" + m.Address(2) + "/ports?sort=name"}, nil)
	u.fill("[name=token]", token)
	u.Run("document.forms[0].submit()")
	u.Await("location.pathname + location.search === '/ports?sort=name' && " + idle)

	for header, want := range map[string]int{"": http.StatusUnauthorized, "Bearer " + token: http.StatusOK} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+m.Address(2)+"/v1/status", nil)
		must(t, err)
		r.Host = "console.example" // as a local reverse proxy sends it
		r.Header.Set("Authorization", header)
		response, err := httpClient.Do(r)
		must(t, err)
		response.Body.Close()
		if response.StatusCode != want {
			t.Errorf("got status %d behind a proxy, want %d", response.StatusCode, want)
		}
	}
	m.Run("token", "revoke", "night")
	u.sees("Your session has ended")
}
