package cluster

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testhttp"
)

const chainOfCalls = `
receive_locations:
  orders:
    adapter: http
    endpoint: {listen: %[1]q, path: /orders, auth: none, error_details: true}
    to: [customers]
    reply_from: erp
    settle_after: call
send_ports:
  customers:
    adapter: http
    endpoint: {url: "%[2]s/customers/{{custom.id}}", method: GET}
    steps:
      - {step: transform, with: {program: '{customer}'}}
      - {step: extract, with: {format: json, properties: {id: customer}}}
    response_steps: [{step: transform, with: {program: '$request + {customer: required(.[0].%[3]s)}'}}]
    response_routes: [{when: 'context["http.status"] == "200"', to: [erp]}]
  erp:
    adapter: http
    endpoint: {url: "%[2]s/erp"}
    response_steps: [{step: transform, with: {program: '{confirmed: ., note: $request.note}'}}]
`

func TestCallerGetsTheLastAnswerOfAChain(t *testing.T) {
	t.Parallel()
	var calls atomic.Int64
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		calls.Add(1)
		switch body, _ := io.ReadAll(r.Body); {
		case r.URL.Path == "/customers/7":
			fmt.Fprint(w, `[{"name": "Acme"}]`)
		case r.URL.Path != "/erp":
			fmt.Fprint(w, "[]")
		case strings.Contains(string(body), `{"customer":"Acme","lines":[1,2]`):
			w.WriteHeader(http.StatusCreated)
			fmt.Fprint(w, 42)
		default:
			http.Error(w, "no lines", http.StatusBadRequest)
		}
	}))
	defer service.Close()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "http", "steps"))
	cli := c.CLI(t, c.Nodes[0])
	address, client := testhttp.ListenAddress(t), testhttp.NewClient(t)
	post := func(key, order string, status int, text string) (a testhttp.Response) {
		t.Helper()
		await.Success(t, time.Minute, func() error {
			a = testhttp.Post(t.Context(), client, "http://"+address+"/orders", key, order)
			if a.Status != status || !strings.Contains(a.Body, text) {
				return fmt.Errorf("key %s: got %d %.500s, want %d %.100s", key, a.Status, a.Body, status, text)
			}
			return nil
		})
		return a
	}

	const order = `{"customer": 7, "lines": [1, 2], "note": "rush"}`
	c.MustDeploy(t, fmt.Sprintf(chainOfCalls, address, service.URL, "nmae"), "main")
	id := post("1", order, http.StatusUnprocessableEntity, "a required value is missing").MessageID
	cli.AwaitOutput("runs the steps again", "message", "show", id)
	response := regexp.MustCompile(`the response is message (\S+)`).FindStringSubmatch(cli.Run("message", "show", id))[1]

	c.MustDeploy(t, fmt.Sprintf(chainOfCalls, address, service.URL, "name"), "main")
	cli.Run("message", "resume", response)
	post("1", order, http.StatusCreated, `{"confirmed":42,"note":"rush"}`)
	for range 2 {
		post("2", `{"customer": 7}`, http.StatusBadRequest, "no lines")
	}
	if got := calls.Load(); got != 4 {
		t.Errorf("two orders made %d calls, want 4", got)
	}
	post("3", `{"customer": 8}`, http.StatusUnprocessableEntity, "the lookup found nothing")
	large := strings.Repeat("x", 4<<20)
	post("4", strings.Replace(order, "rush", large, 1), http.StatusCreated, large)

	for _, from := range []string{id, response} {
		if journey := cli.Run("message", "show", from); strings.Count(journey, "HISTORY OF") != 3 {
			t.Errorf("want the order and both responses:\n%s", journey)
		}
	}
}
