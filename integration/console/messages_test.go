package console

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

const (
	erpKey   = "canary-of-the-step"
	erpLogin = "canary-of-the-port"
	order    = `{"id":"4711","customer":"Nordwind","lines":[{"sku":"007","qty":4}]}`
)

const shopFile = `application: shop
hosts: {main: {clustered: true}}
receive_locations:
  orders:
    {host: main, adapter: file, track: content, schedule: {every: 200ms}, endpoint: {directory: %[1]s/orders, stable_for: 0s},
     steps: [{step: extract, with: {format: json, properties: {customer: customer}}}], to: [archive, erp]}
  lists:
    {host: main, adapter: file, track: content, schedule: {every: 200ms}, endpoint: {directory: %[1]s/lists, stable_for: 0s},
     steps: [{step: split, with: {format: lines}}], to: [daily]}
  invoices:
    {host: main, adapter: file, schedule: {every: 200ms}, endpoint: {directory: %[1]s/invoices, stable_for: 0s}, to: [accounting]}
send_ports:
  archive: {host: main, adapter: file, endpoint: {directory: %[1]s/archive}}
  confirmations: {host: main, adapter: file, endpoint: {directory: %[1]s/confirmations}}
  daily: {host: main, adapter: file, endpoint: {directory: %[1]s/daily}, batch: {format: json, max_messages: 2, max_age: 1h}}
  accounting:
    {host: main, adapter: file, endpoint: {directory: %[1]s/accounting}, steps: [{step: validate, with: {format: json}}]}
  erp:
    host: main
    adapter: http
    endpoint: {url: "%[2]s/orders", headers: {X-Login: "${secret:erp-login}"}}
    steps: [{step: transform, with: {program: '{order: .id, items: .lines, key: "${secret:erp-key}"}'}}]
    response_to: [confirmations]
`

func TestMessagesInTheConsole(t *testing.T) {
	erp := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusCreated)
		fmt.Fprintf(w, `{"number":"SO-90017","caller":%q}`, r.Header.Get("X-Login"))
	}))
	defer erp.Close()
	u := user{chromium.Start(t), t}
	owner := startNode(t, "node-a", "cluster", "init", "edi", "--profile", testcluster.LongLeaseProfile)
	for name, value := range map[string]string{"erp-key": erpKey, "erp-login": erpLogin} {
		owner.drop("secrets", name, value)
		owner.Run("secret", "set", name, filepath.Join(owner.folder("secrets"), name))
	}
	for _, name := range []string{"archive", "confirmations", "daily", "accounting"} {
		owner.folder(name)
	}
	owner.drop("orders", "order-4711.json", order)
	owner.drop("lists", "stock.jsonl", "{\"sku\":1}\n{\"sku\":2}\n")
	owner.drop("invoices", "invoice-7.json", "{\r\n  \"customer\": \"Müller\",\r\n  \"total\": 19,90\r\n}\r\n")
	owner.Run("cluster", "set", "queue_server.enabled=true", "queue_server.servers=1")
	owner.drop("files", "shop.yaml", fmt.Sprintf(shopFile, owner.Dir, erp.URL))
	owner.AwaitSuccess("deploy", "files/shop.yaml") // once the queue server runs
	owner.awaitSentTo("shop.erp")
	owner.awaitSentTo("shop.daily")
	// This node has no copy of the content.
	n := startNode(t, "node-b", "cluster", "join", owner.Address(1), regexp.MustCompile(`fairlead_join_\S+`).FindString(owner.Run("cluster", "token")))
	u.signIn(n, "admin")
	showsWhatWasSent(u, n)
	linksBatches(u, n)
	correctsInPlace(u, n, owner)
	withholdsContentFromViewers(u, n)
	erasesAMessage(u, n)
}

func erasesAMessage(u user, n *node) {
	id := n.awaitSentTo("shop.erp").ID
	u.doesNotSee("Erase content") // still a viewer's page
	u.signInWith(n, "privacy", "--role", "admin")
	u.Open(n.url + "/messages")
	u.sees("order-4711.json")
	u.Open(n.url + "/messages/" + id)
	u.click("Erase content")
	u.sees("Erased ")
	if out, err := n.Try("message", "content", id); err == nil || !strings.Contains(out, "was erased") {
		u.t.Errorf("after the erasure: got %q, %v", out, err)
	}
}

// awaitMessage returns the first message of a search for which ok is true.
func (n *node) awaitMessage(query string, ok func(*apitypes.Message) bool) (found *apitypes.Message) {
	n.t.Helper()
	await.Until(n.t, "a message matches "+query, func() bool {
		r, err := http.NewRequestWithContext(n.t.Context(), http.MethodGet, n.url+"/v1/messages?"+query, nil)
		must(n.t, err)
		response, err := httpClient.Do(r)
		must(n.t, err)
		defer response.Body.Close()
		var list apitypes.MessageList
		must(n.t, json.NewDecoder(response.Body).Decode(&list))
		for i := range list.Messages {
			if ok(&list.Messages[i]) {
				found = &list.Messages[i]
				return true
			}
		}
		return false
	})
	return found
}

func (n *node) awaitSentTo(port string) *apitypes.Message {
	n.t.Helper()
	return n.awaitMessage("history=true&port="+port, func(m *apitypes.Message) bool { return m.Outcome == apitypes.OutcomeDelivered })
}

func showsWhatWasSent(u user, n *node) {
	id := n.awaitSentTo("shop.erp").ID
	u.Open(n.url + "/messages/" + id)
	u.sees("201")
	u.inspect("proof")
	u.expandAll()
	for _, text := range []string{"delivered", "201", `"customer": "Nordwind"`, `"key": "${secret:erp-key}"`, `"caller": "${secret:erp-login}"`, "Credentials are masked"} {
		u.sees(text)
	}
	u.Await(`document.querySelectorAll(".viewer pre").length === 4 && !content.innerText.includes("canary")`)
	u.Run(`document.querySelector('[id="port-shop.archive"] details').open = false`)
	u.inspect("message")
	for flags, want := range map[string]string{"--port shop.archive": order, "--port shop.erp": `"order":"4711"`, "--port shop.erp --response": "SO-90017"} {
		if got := n.Run(append([]string{"message", "content", id}, strings.Fields(flags)...)...); !strings.Contains(got, want) || strings.Contains(got, "canary") {
			u.t.Errorf("message content %s: got %q, want %q without secrets", flags, got, want)
		}
	}
	n.AwaitOutput("response of port shop.erp", "events")
	u.click("deployment 1")
	u.sees("Version 1")
	u.Open(n.url + "/ports/shop.erp")
	u.inspect("port")
	u.Await(`(() => { const form = document.querySelector("#deliveries form");
		return fetch(form.action + "?" + new URLSearchParams(new FormData(form))).then((r) => r.text()).then((csv) => csv.includes("201 Created")) })()`)
	u.Open(n.url + "/messages?text=nordwind")
	u.sees("custom.customer: Nordwind")
	u.inspect("search")
}

func linksBatches(u user, n *node) {
	part := n.awaitMessage("history=true&port=shop.daily", func(m *apitypes.Message) bool {
		return m.Outcome == apitypes.OutcomeDelivered && len(m.Ports) == 1 && m.Ports[0].BatchMessage != ""
	})
	u.Open(n.url + "/messages/" + part.ID)
	u.expandAll()
	u.sees(`"sku": `)
	if u.Run(`content.innerText.includes("The destination confirmed")`) != false {
		u.t.Error("the batch's store is called the destination")
	}
	u.inspect("member")
	u.click("Show the batch's delivery")
	u.sees("show its messages")
	u.inspect("batch")
	u.click("show its messages")
	u.Await(fmt.Sprintf(`document.querySelector('[href$="%s"]') !== null`, part.ID))
	u.Open(n.url + "/messages/" + n.awaitMessage("text=stock.jsonl", func(m *apitypes.Message) bool {
		return m.Name == "stock.jsonl" && m.Outcome == apitypes.OutcomeDelivered
	}).ID)
	u.inspect("split")
	u.click("its parts")
	u.Await(fmt.Sprintf(`document.querySelector('[href$="%s"]') !== null`, part.ID))
}

func correctsInPlace(u user, n, owner *node) {
	n.Run("cluster", "set", "console.read_only=true") // a correction is no deployment
	defer n.Run("cluster", "unset", "console")
	edit := func(from, to string) {
		u.Await(`!document.querySelector("dialog fieldset").disabled`)
		u.Run(fmt.Sprintf(`{ const e = document.querySelector("dialog textarea"); e.value = e.value.replace(%q, %q); document.querySelector("dialog button").click() }`, from, to))
	}
	id := n.awaitMessage("state=suspended", func(*apitypes.Message) bool { return true }).ID
	u.Open(n.url + "/messages?history=1")
	u.inspect("messages")
	u.Open(n.url + "/messages/" + id)
	u.click("Correct content")
	edit("19,90", "19;90")
	u.sees("send port shop.accounting would suspend the corrected content")
	u.inspect("correction")
	edit("19;90", "19.90")
	u.sees("would be sent to shop.accounting")
	u.Run(`document.querySelector("dialog .primary").click()`)
	u.sees("Replaces")
	u.sees("Created by")
	corrected := n.awaitSentTo("shop.accounting")
	const want = "{\r\n  \"customer\": \"Müller\",\r\n  \"total\": 19.90\r\n}\r\n"
	if got, err := os.ReadFile(filepath.Join(owner.folder("accounting"), corrected.ID)); string(got) != want {
		u.t.Errorf("the port got %q (%v), want %q", got, err, want)
	}
	if out, err := n.Try("message", "content", corrected.ID, "--port", "shop.accounting"); err == nil || !strings.Contains(out, "set track: content on location shop.invoices") {
		u.t.Errorf("without a copy: got %q, %v", out, err)
	}
}

func withholdsContentFromViewers(u user, n *node) {
	id := n.awaitSentTo("shop.erp").ID
	for _, rights := range [][]string{{"audit", "--role", "viewer"}, {"team", "--applications", "shop:view"}} {
		u.signInWith(n, rights...)
		u.Open(n.url + "/messages/" + id)
		u.sees("SHA-256")
		statuses := u.Run(fmt.Sprintf(`Promise.all(["", "?port=shop.erp", "?port=shop.erp&response=true"].map((query) =>
			fetch("/v1/messages/%s/content" + query).then((r) => r.status))).then(String)`, id))
		if offered := u.Run(`document.querySelector(".viewer") !== null`); statuses != "403,403,403" || offered != false {
			u.t.Errorf("%v: got the statuses %v; the page offers content: %v", rights, statuses, offered)
		}
	}
}
