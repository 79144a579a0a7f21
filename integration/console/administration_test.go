package console

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// The steps share one node and one browser, and each builds on the one before.
func TestAdministrationInTheConsole(t *testing.T) {
	u := user{chromium.Start(t), t}
	n := startNode(t, "node-a", "cluster", "init", "edi", "--profile", testcluster.LongLeaseProfile)
	n.folder("in")
	n.folder("out")
	n.mustDeploy(routed(n, "", ""))
	for _, step := range []func(user, *node){
		refusesAQueueToken, namesTheMissingRight, setsSeveralSettings, warnsBeforeASettingChanges,
		warnsOfAnUnknownApplication, namesTheVersionsThatNeedASecret, downloadsABackup, namesTheClientsOfTheCA,
	} {
		step(u, n)
	}
}

func refusesAQueueToken(u user, n *node) {
	n.Run("cluster", "set", "queue_server.enabled=true")
	token := tokenIn.FindString(n.Run("token", "create", "shop", "--queues", "orders:put"))
	u.Call("Page.navigate", map[string]any{"url": n.url + "/sign-in"}, nil)
	u.fill("[name=token]", token)
	u.Run("document.forms[0].submit()")
	u.sees("only connects to queues")
	u.inspect("queue-token")
}

func namesTheMissingRight(u user, n *node) {
	u.signIn(n, "operator")
	for _, page := range []string{"/secrets", "/tokens", "/settings", "/deployments"} {
		u.Open(n.url + page)
		u.sees("need the admin role")
	}
	u.inspect("missing-right")
}

func setsSeveralSettings(u user, n *node) {
	u.signIn(n, "admin")
	u.Open(n.url + "/settings")
	u.doesNotSee("Send test notification")
	u.fill("[name=set]", "notify.smtp="+n.Address(2)+"\nnotify.from=edi@example.com\nnotify.to=oncall@example.com\n")
	u.click("Set for the cluster")
	u.sees("Send test notification")
	if asked := u.Run("asked.join()"); asked != "" {
		u.t.Errorf("a change without warnings asks %q", asked)
	}
	u.inspect("settings")
	u.click("Unset all of notify") // none of the three can go alone
	u.wasAsked("without a destination")
	u.sees("Warning: This change leaves node-a")
}

func warnsBeforeASettingChanges(u user, n *node) {
	u.Open(n.url + "/settings")
	u.answer(false)
	u.fill("[name=set]", "notify.url="+n.url+"/key")
	u.click("Set for the cluster")
	u.wasAsked("notify.url is stored unencrypted")
	if out := n.Run("cluster", "set", "notify.url="+n.url+"/key", "--dry-run"); !strings.Contains(out, "notify.url is stored unencrypted") {
		u.t.Errorf("the command line's preview is %s", out)
	}
	if out := n.Run("cluster", "settings"); strings.Contains(out, "notify.url") {
		u.t.Errorf("a preview has changed the settings: %s", out)
	}

	n.Run("cluster", "set", "listen.http_access=token")
	u.Open(n.url + "/settings")
	u.answer(false)
	u.Run(`document.querySelector("[data-body*=http_access]").click()`)
	u.wasAsked("turns off authentication")
	if status, _ := n.post("/v1/drafts/edit", "{}"); status != http.StatusUnauthorized {
		u.t.Errorf("after a refusal, an anonymous request gets %d", status)
	}
}

func warnsOfAnUnknownApplication(u user, n *node) {
	u.Open(n.url + "/tokens")
	u.fill("[name=name]", "team")
	u.fill("[name=role]", "limited")
	u.fill("[name=applications]", "default:view, biling:deploy")
	u.click("Create")
	u.sees("Warning: Application biling is not deployed")
	u.doesNotSee("Application default")
	const box = `document.querySelector("form output")`
	u.Await(box + `.dataset.name === "team" && ` + box + `.value.startsWith("fairlead_")`)
	u.inspect("token")

	u.fill("[name=name]", "admin")
	u.click("Create")
	u.sees("already exists")
	u.Await(box + `.value === ""`)
}

func namesTheVersionsThatNeedASecret(u user, n *node) {
	writeFile(u.t, "s3cret", n.Dir, "password")
	n.Run("secret", "set", "bank", "password")
	n.mustDeploy(strings.Replace(routed(n, "", ""), "old-pass", `"${secret:bank}"`, 1))
	n.mustDeploy(routed(n, "", ""))
	if out := n.Run("secret", "list"); !strings.Contains(out, "a rollback to version 2") {
		u.t.Errorf("secret list prints %s", out)
	}
	u.Open(n.url + "/secrets")
	u.sees("Needed to roll back to version 2")
	u.inspect("secrets")
	u.answer(false)
	u.click("Delete")
	u.wasAsked("cannot roll back to version 2")
}

func downloadsABackup(u user, n *node) {
	u.Open(n.url + "/settings")
	u.Run("URL.createObjectURL = (blob) => ((globalThis.saved = blob), '#'); HTMLAnchorElement.prototype.click = () => {}")
	u.Run(`document.querySelector("[name=passphrase]").focus()`)
	u.types("x")
	u.Await(`document.querySelector("[name=passphrase]").validity.tooShort`)
	u.types(" is no passphrase")
	u.click("Download backup")
	u.sees("Done.")
	if start := fmt.Sprint(u.Run("saved.slice(0, 21).text()")); start != "age-encryption.org/v1" {
		u.t.Errorf("the file starts with %q", start)
	}
}

func namesTheClientsOfTheCA(u user, _ *node) {
	u.click("Rotate certificates")
	u.wasAsked("Queue applications: shop.")
	u.sees("Warning: Clients that verify the nodes")
}
