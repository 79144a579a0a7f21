package console

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// The steps share one node and one browser, and each builds on the one before.
func TestDraftsAreNotLost(t *testing.T) {
	u := user{chromium.Start(t), t}
	n := startNode(t, "node-a", "cluster", "init", "edi", "--profile", testcluster.LongLeaseProfile)
	n.folder("in")
	n.folder("out")
	n.mustDeploy(routed(n, "", ""))
	u.signIn(n, "admin")
	for _, step := range []func(user, *node){
		sharesTheDraftBetweenTabs, mergesNewRoutes, asksBeforeDroppingAComment, noticesALostReply,
		encryptsTheDraft, removesUnusedPasswords,
	} {
		step(u, n)
	}
}

// routed returns a deployment with more lines for its port, and more routes. Its partner is disabled, so nothing connects.
func routed(n *node, port, routes string) string {
	return fmt.Sprintf(`receive_locations:
  inbox: {adapter: file, endpoint: {directory: %[1]s/in}}
  partner: {adapter: ftp, enabled: false, endpoint: {address: %[2]q, user: edi, password: old-pass}}
send_ports:
  outbox:
    adapter: file
    endpoint: {directory: %[1]s/out}
%[3]sroutes:
  - {name: all, to: [outbox]}
%[4]s`, n.Dir, n.Address(2), port, routes)
}

func (u user) newTab() user { return user{u.NewTab(), u.t} }

// answer sets the user's answer to the questions of the current page.
func (u user) answer(yes bool) {
	u.t.Helper()
	u.Await(idle)
	u.Run(fmt.Sprintf("globalThis.confirm = (text) => (asked.push(text), %t)", yes))
}

func (u user) wasAsked(text string) {
	u.t.Helper()
	u.Await(fmt.Sprintf("asked.some((question) => question.includes(%q))", text))
}

func (u user) startRoute(n *node, name string) {
	u.t.Helper()
	u.Open(n.url + "/edit/routes")
	u.fill("[name=name]", name)
	u.fill("input[name=to]", "outbox")
}

func (u user) saveToDraft() {
	u.t.Helper()
	u.click("Save to draft")
	u.sees("The draft is valid")
}

func (n *node) fileHas(texts ...string) {
	n.t.Helper()
	file := n.Run("application", "show")
	for _, text := range texts {
		if !strings.Contains(file, text) {
			n.t.Errorf("the deployed file lacks %q:\n%s", text, file)
		}
	}
}

func sharesTheDraftBetweenTabs(u user, n *node) {
	closed := u.newTab()
	closed.startRoute(n, "one")
	closed.saveToDraft()
	closed.Close()
	u.Open(n.url + "/edit")
	u.sees("route one")
	u.sees("Draft of default")
	u.inspect("surviving-draft")

	// Both forms were opened on the same draft, and the review has seen neither.
	first, second := u.newTab(), u.newTab()
	first.startRoute(n, "two")
	second.startRoute(n, "three")
	first.saveToDraft()
	second.saveToDraft()
	first.Close()
	second.Close()
	u.click("Deploy version 2")
	u.sees("Another tab has changed the draft")
	u.click("Deploy version 2")
	u.sees("Version 2 is deployed")
	n.fileHas("name: one", "name: two", "name: three")
}

func mergesNewRoutes(u user, n *node) {
	n.mustDeploy(routed(n, "", ""))
	u.startRoute(n, "mine")
	u.saveToDraft()
	u.click("mine")
	u.fill("[name=name]", "renamed")
	u.saveToDraft()
	n.mustDeploy(routed(n, "", "  - {name: theirs, to: [outbox]}\n"))
	u.Open(n.url + "/edit")
	u.click("Apply my edits to version 4")
	u.click("Deploy version 5")
	u.sees("Version 5 is deployed")
	n.fileHas("name: all", "name: theirs", "name: renamed")
}

func asksBeforeDroppingAComment(u user, n *node) {
	u.Open(n.url + "/edit/ports/outbox")
	u.click("YAML")
	u.fill(".yaml textarea", fmt.Sprintf("adapter: file\nendpoint: {directory: %s/out}\nin_doubt: suspend\n", n.Dir))
	u.saveToDraft()
	n.mustDeploy(routed(n, "    # Ask Anna first\n", ""))
	u.Open(n.url + "/edit")
	u.answer(false)
	u.click("Apply my edits to version 6")
	u.wasAsked("# Ask Anna first")
	u.sees("Your edits were not applied")
	u.answer(true)
	u.click("Apply my edits to version 6")
	u.sees("The draft is valid")
}

func noticesALostReply(u user, n *node) {
	// From the deployment's reply on, the browser is offline.
	u.Run(`{
		const send = fetch;
		let offline = false;
		globalThis.fetch = async (path, options) => {
			if (offline) throw new TypeError("offline");
			const response = await send(path, options);
			offline = options.body?.includes('"dry_run":false');
			if (offline) throw new TypeError("offline");
			return response;
		};
	}`)
	u.click("Deploy version 7")
	u.sees("The draft may still have been deployed")
	n.fileHas("in_doubt: suspend")
	n.mustDeploy(routed(n, "", ""))
	u.Open(n.url + "/edit")
	u.sees("Version 7 is deployed")
	u.doesNotSee("is not deployed", "Draft of default")
}

func encryptsTheDraft(u user, n *node) {
	u.startRoute(n, "encrypted")
	u.saveToDraft()
	if kept := u.Run("JSON.stringify(localStorage)").(string); strings.Contains(kept, "old-pass") {
		u.t.Errorf("the browser has stored a password in clear: %s", kept)
	}

	n.Run("cluster", "rotate-keys")
	u.Open(n.url + "/edit")
	u.wasAsked("the cluster's keys have changed")
	u.doesNotSee("route encrypted", "Draft of default")
}

func removesUnusedPasswords(u user, n *node) {
	awaitSecret := func(want bool) {
		u.t.Helper()
		await.Until(u.t, fmt.Sprintf("the password is a secret: %t", want), func() bool {
			return strings.Contains(n.Run("secret", "list"), "partner.password") == want
		})
	}
	closed := u.newTab()
	closed.Open(n.url + "/edit/locations/partner")
	closed.fill("[name=password]", "never saved")
	closed.click("YAML")
	awaitSecret(true)
	closed.Close()
	awaitSecret(false)

	u.click("partner")
	u.fill("[name=password]", "saved")
	u.saveToDraft()
	const signOut = `document.querySelector("form.who button").click()`
	u.answer(false)
	u.Run(signOut)
	u.wasAsked("changes to default that are not deployed")
	u.Open(n.url + "/edit")
	u.sees("The draft is valid")
	awaitSecret(true)

	u.Run(signOut)
	u.sees("Enter a token")
	awaitSecret(false)
	if kept := u.Run("JSON.stringify(localStorage)").(string); strings.Contains(kept, "fairlead-draft") {
		u.t.Errorf("the browser has kept %s", kept)
	}
}
