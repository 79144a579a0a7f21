package operations

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// twoGroups has a host, a location and a port named shop, and the same and a counter named bank.
const twoGroups = `
hosts: {shop: {clustered: true}, bank: {clustered: true}}
counters: {bank: {}}
receive_locations:
  shop: {host: shop, adapter: file, endpoint: {directory: DIR/shop-in, stable_for: 0s}, schedule: {every: 100ms}, to: [shop]}
  bank: {host: bank, adapter: file, endpoint: {directory: DIR/bank-in, stable_for: 0s}, schedule: {every: 100ms}, to: [bank]}
send_ports:
  shop: {host: shop, adapter: file, endpoint: {directory: DIR/shop-out, name: "{{file.name}}", if_exists: fail}, retry: {attempts: 0}}
  bank: {host: bank, adapter: file, counters: [bank], endpoint: {directory: DIR/bank-out, name: "{{file.name}}", if_exists: fail}, retry: {attempts: 0}}
  spare: {host: shop, adapter: file, endpoint: {directory: DIR/spare, name: "{{file.name}}", if_exists: replace}}
`

func TestLimitedOperatorCannotTouchAnotherGroup(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.Init("edi")
	m.startHealthy()
	for _, group := range []string{"shop", "bank"} { // the name is taken, so the message is suspended
		m.folder(group + "-in").put(group + ".csv")
		m.folder(group + "-out").put(group + ".csv")
	}
	spare := m.folder("spare")
	m.deploy(twoGroups)
	own, foreign := m.suspendedAt("shop"), m.suspendedAt("bank")

	var token string
	for _, scope := range []string{"locations", "hosts", "groups"} {
		token = strings.Fields(m.Run("token", "make", scope, "--role", "operator", "--"+scope, "shop"))[0]
		// Every route is tried, so that a new one cannot be added without a check.
		for route, role := range api.Rights() {
			if role != api.RoleOperator {
				continue
			}
			body, want := "{}", http.StatusForbidden
			if strings.HasPrefix(route, "POST /v1/messages/") && !strings.Contains(route, "{id}") { // these list what they skip
				body, want = fmt.Sprintf(`{"ids": [%q]}`, foreign), http.StatusOK
			}
			if route == "POST /v1/messages/resend-preview" {
				body = `{"filter": {"location": "bank"}}`
			}
			if strings.HasPrefix(route, "POST /v1/alerts/") {
				body = `{"kind": "port", "name": "bank"}`
			}
			route = strings.NewReplacer("{name}", "bank", "{id}", foreign).Replace(route)
			if status, reply := m.request(token, route, body); status != want || !strings.Contains(reply, "is limited to") {
				t.Errorf("--%s shop: %s: got %d %s, want a refusal", scope, route, status, reply)
			}
		}
		if status, reply := m.request(token, "POST /v1/messages/"+own+"/resend", `{"port": "bank"}`); status != http.StatusForbidden {
			t.Errorf("--%s shop: resend to port bank: got %d %s, want a refusal", scope, status, reply)
		}
		for _, selection := range []string{fmt.Sprintf(`"ids": [%q]`, own), `"filter": {"location": "shop"}`} {
			status, reply := m.request(token, "POST /v1/messages/resume", `{"port": "bank", `+selection+`}`)
			if status != http.StatusForbidden || !strings.Contains(reply, "send port bank") {
				t.Fatalf("--%s shop: resume %s to port bank: got %d %s, want a refusal", scope, selection, status, reply)
			}
		}
	}

	if status, reply := m.request(token, "POST /v1/messages/resume", `{"port": "spare", "filter": {}}`); status != http.StatusOK {
		t.Fatalf("resume to a port of the operator's group: got %d %s", status, reply)
	}
	spare.has("shop.csv")
	if id := m.suspendedAt("bank"); id != foreign {
		t.Errorf("location bank has message %s suspended, want %s", id, foreign)
	}
	if _, err := os.Stat(filepath.Join(m.Dir, "bank-out", "shop.csv")); err == nil {
		t.Error("the message of shop went through port bank")
	}
}

// suspendedAt waits until a location has one suspended message, and returns its ID.
func (m *machine) suspendedAt(location string) (id string) {
	m.t.Helper()
	await.Success(m.t, testcluster.Timeout, func() error {
		reply := m.Run("message", "list", "--state", "suspended", "--location", location, "-o", "json")
		var list []api.Message
		if err := json.Unmarshal([]byte(reply), &list); err != nil || len(list) != 1 {
			return errors.New("want one suspended message at " + location + ", got " + reply)
		}
		id = list[0].ID
		return nil
	})
	return id
}

// request calls a route such as "GET /v1/status" on the node's HTTP address.
func (m *machine) request(token, route, body string) (status int, reply string) {
	m.t.Helper()
	method, path, _ := strings.Cut(route, " ")
	req, err := http.NewRequestWithContext(m.t.Context(), method, fmt.Sprintf("http://127.0.0.1:%d%s", m.Port+2, path), strings.NewReader(body))
	if err != nil {
		m.t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Authorization", "Bearer "+token)
	resp, err := httpClient.Do(req)
	if err != nil {
		m.t.Fatal(err)
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	if err != nil {
		m.t.Fatal(err)
	}
	return resp.StatusCode, string(data)
}
