package console

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

const partnersApplication = `base_directory: %s
tables:
  partners:
    rows:
      zeta: {zip: 01067, title: "<b>Zeta</b>"} # the first customer
      # Acme pays late.
      acme: {zip: 10115, title: Acme}
%sreceive_locations:
  from:
    for_each: partners
    description: ${row:title}
    adapter: file
    endpoint: {directory: in, pattern: "${row}-*", stable_for: 0s}
    schedule: {every: 1s}
    to: ["to-${row}"]
send_ports:
  to:
    for_each: partners
    adapter: http
    endpoint: {url: "%s/${row:zip}", auth: bearer, token: "${secret:token-${row}}"}
    retry: {attempts: 1}
`

func TestRowsInTheConsole(t *testing.T) {
	u := user{chromium.Start(t), t}
	n := startNode(t, "node-a", "cluster", "init", "edi", "--profile", testcluster.LongLeaseProfile)
	partner := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/01067" {
			w.WriteHeader(http.StatusUnprocessableEntity)
		}
	}))
	defer partner.Close()
	in := n.folder("in")
	u.signIn(n, "admin")
	var idle string
	keys := []string{"zeta", "acme"}
	for i := range 28 {
		keys = append(keys, fmt.Sprintf("p%02d", i))
		idle += fmt.Sprintf("      p%02d: {zip: 2%04[1]d, title: Idle}\n", i)
	}
	for _, key := range keys {
		u.Run(fmt.Sprintf(`import("/assets/api.js").then((api) => api.call("/v1/secrets/token-%s", {value: "first-value"})).then(() => true)`, key))
	}
	source := fmt.Sprintf(partnersApplication, n.Dir, idle, partner.URL)
	n.mustDeploy(source)
	for _, name := range []string{"zeta-1", "zeta-2", "acme-1"} {
		must(t, os.WriteFile(filepath.Join(n.Dir, name), []byte(name), 0o600))
		must(t, os.Rename(filepath.Join(n.Dir, name), filepath.Join(in, name)))
	}
	showsTheDay(u, n)
	showsEachRow(u, n)
	source = editsOneRow(u, n, source)
	previewsARollback(u, n, source)
}

func showsTheDay(u user, n *node) {
	await.Until(u.t, "the totals are complete", func() bool {
		return strings.Contains(strings.Join(strings.Fields(n.Run("traffic")), " "), "received 3 delivered 2 message failures 1")
	})
	u.Open(n.url + "/")
	u.Await(`/^Received 3,Delivered 2 .*,Message failures 1,/.test([...document.querySelectorAll("figcaption")].map((e) => e.textContent).join())`)
	u.sees("28 of 29 silent")
	u.inspect("day")
	u.Open(n.url + fmt.Sprint(u.Run(`document.querySelector(".alarming rect").dataset.href`)))
	u.sees("acme-1")
	u.sees("1 to 1 of 1")
	u.Open(n.url + "/?period=yesterday")
	u.Await(`document.querySelector(".tabs [aria-current]").textContent === "Yesterday"`)
}

func showsEachRow(u user, n *node) {
	u.Open(n.url + "/tables/partners")
	u.sees("30 rows, 1 failing, 28 silent")
	u.inspect("rows")
	if order := u.Run(`[0, 1, 29].map((i) => document.querySelectorAll(".dense tbody th")[i].textContent.trim()).join()`); order != "acme,p00,zeta" {
		u.t.Errorf("the rows are in the order %v, want trouble and silence first", order)
	}
	u.Emulate("light", 1440, 900)
	if below := u.Run(`document.querySelector(".dense").getBoundingClientRect().bottom - innerHeight`).(float64); below > 0 {
		u.t.Errorf("thirty rows end %v pixels below the screen", below)
	}
	if list := n.Run("table", "partners"); !strings.Contains(list, "30 rows, 1 failing, 28 silent") {
		u.t.Errorf("the terminal lists:\n%s", list)
	}

	u.click("zeta")
	u.click("Test connections")
	u.sees("credentials: not checked")
	u.inspect("row")
	u.fill("#secret", "token-zeta")
	u.fill("[name=value]", "second-value")
	u.click("Replace")
	u.sees("Done.")
	u.Run(`document.querySelector("[data-post='/v1/ports/to-zeta/stop']").click()`)
	u.Await(`document.querySelector("[data-post='/v1/ports/to-zeta/start']") !== null`)
	u.click("Start")
}

func editsOneRow(u user, n *node, source string) string {
	u.Open(n.url + "/tables/partners?row=zeta")
	u.click("Edit")
	u.Await(`document.querySelector("[name=zip]")?.value === "01067"`)
	u.fill("[name=title]", "<i>Zeta</i>")
	u.click("Test connection")
	u.sees("Port to-zeta: The test found no error")
	u.inspect("row-form")
	u.click("Save to draft")
	u.sees("receive location from-zeta: description is <i>Zeta</i>")

	u.click("New row")
	u.fill("[name=name]", "new")
	u.fill("[name=zip]", "00501")
	u.click("Save to draft")
	u.sees("This is required.")
	u.fill("[name=title]", "New")
	u.click("Save to draft")
	u.sees(`the cluster has no secret "token-new"`)
	u.fill("[name^=token-]", "new-value")
	u.inspect("new-row")
	u.click("Test connection")
	u.sees("Port to-new: The test found no error")
	u.click("Save to draft")
	u.sees("send port to-new: added")
	keepsAnExistingSecret(u, n)
	u.click("p27")
	u.click("Delete")
	u.sees("send port to-p27: removed")

	source = strings.Replace(source, "title: Acme", "title: Acme Corp", 1) // another user changes another row
	n.mustDeploy(source)
	u.click("Deploy version 2")
	u.click("Apply my edits to version 2")
	u.click("Deploy version 3")
	u.sees("Version 3 is deployed")
	source = strings.NewReplacer(
		`"<b>Zeta</b>"`, "<i>Zeta</i>",
		"      p27: {zip: 20027, title: Idle}\n", "      new:\n        title: New\n        zip: \"00501\"\n",
	).Replace(source)
	n.runs(source)
	return source
}

func keepsAnExistingSecret(u user, n *node) {
	u.Run(`import("/assets/api.js").then((api) => api.call("/v1/secrets/token-former", {value: "first-value"})).then(() => true)`)
	before := n.Run("secret", "list", "-o", "json")
	u.click("New row")
	u.fill("[name=name]", "former")
	u.fill("[name=zip]", "1")
	u.fill("[name=title]", "Former")
	u.fill("[name^=token-]", "other-value")
	u.Run(`void (window.confirm = () => false)`)
	u.click("Save to draft")
	u.sees("Secret token-former exists. To keep its value")
	if after := n.Run("secret", "list", "-o", "json"); after != before {
		u.t.Errorf("the secrets have changed without consent:\n%s", after)
	}
	u.click("Cancel")
}

func previewsARollback(u user, n *node, source string) {
	u.Open(n.url + "/deployments")
	u.Run(`document.querySelector("#live").click()`)
	source = strings.Replace(source, "every: 1s", "every: 2s", 1)
	n.mustDeploy(source)
	u.click("Roll back")
	u.sees("now at deployment 4, which you have not reviewed")
	n.runs(source)

	u.Open(n.url + "/deployments")
	u.click("Roll back")
	u.sees("Done.")
	if asked := fmt.Sprint(u.Run("asked.join()")); !strings.Contains(asked, "receive locations from-* (all 30): schedule.every is 1s, was 2s") {
		u.t.Errorf("the rollback asks %q", asked)
	}
}
