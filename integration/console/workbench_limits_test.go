package console

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

const signingPort = `  bank:
    adapter: file
    endpoint: {directory: out}
    steps:
      - {step: pgp, with: {action: sign, private_keys: ["${secret:key}"]}}
`

// runAt returns a request for the shop's port. A step, if given, replaces the port's own.
func runAt(port, step string) apitypes.WorkbenchRunRequest {
	r := apitypes.WorkbenchRunRequest{
		Draft: apitypes.WorkbenchDraft{Application: "shop"},
		Case:  apitypes.TestCase{Port: port, Inputs: []apitypes.TestFile{{Name: "a.json", Content: []byte("1")}}},
	}
	if step != "" {
		r.Draft.Changes = []apitypes.DraftChange{{Path: []string{"send_ports", port, "steps", "0"}, YAML: &step}}
	}
	return r
}

func runProgram(program string) apitypes.WorkbenchRunRequest {
	return runAt("erp", "step: transform\nwith: {program: '"+program+"'}")
}

// expectFromConsole sends a request as the console does. It is a GET if body is nil.
func (n *node) expectFromConsole(token, path string, body any, status int, text string) {
	n.t.Helper()
	data, _ := json.Marshal(body)
	r, err := http.NewRequestWithContext(n.t.Context(), http.MethodPost, n.url+path, bytes.NewReader(data))
	must(n.t, err)
	if body == nil {
		r.Method = http.MethodGet
	}
	r.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + token}, "Fairlead-Session-Key": {""}}
	response, err := httpClient.Do(r)
	must(n.t, err)
	defer response.Body.Close()
	if reply, _ := io.ReadAll(response.Body); response.StatusCode != status || !strings.Contains(string(reply), text) {
		n.t.Errorf("%s %.300s: got %d %.900s, want %d with %q", path, data, response.StatusCode, reply, status, text)
	}
}

func privateKey(t *testing.T) string {
	key, err := openpgp.NewEntity("shop", "", "shop@example.com", &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA})
	must(t, err)
	var text strings.Builder
	w, err := armor.Encode(&text, openpgp.PrivateKeyType, nil)
	must(t, err)
	must(t, key.SerializePrivate(w, nil))
	must(t, w.Close())
	return text.String()
}

func TestWorkbenchRightsAndLimits(t *testing.T) {
	const run = "/v1/workbench/run"
	n := startNode(t, "node-a", "cluster", "init", "edi", "--profile", testcluster.LongLeaseProfile)
	client, shop := n.client(), n.folder("shop")
	must(t, client.SetSecret(t.Context(), "key", privateKey(t)))
	must(t, client.SetSecret(t.Context(), "pin", "canary"))
	must(t, client.SetSecret(t.Context(), "other", "canary"))
	n.folder("shop/out")
	writeShop(t, shop)
	writeFile(t, shopApplication+signingPort+"base_directory: "+shop+"\n", shop, "app.yaml")
	writeFile(t, orderRows(2, 2), shop, "in", "bad.csv")
	n.Run("grant", "add", "shop", "directory:"+shop, "secret:key", "secret:pin")
	n.Run("deploy", "shop/app.yaml")
	token := func(right string) string {
		return tokenIn.FindString(n.Run("token", "create", right, "--applications", "shop:"+right))
	}
	viewer, operator, deployer := token("view"), token("operate"), token("deploy")

	n.AwaitOutput("suspended", "message", "list")
	list, err := client.Messages(t.Context(), api.MessageFilter{})
	must(t, err)
	id := list.Messages[0].ID
	n.expectFromConsole(viewer, "/v1/messages/"+id+"/test-case", nil, http.StatusForbidden, "")
	n.expectFromConsole(operator, "/v1/messages/"+id+"/test-case", nil, http.StatusOK, `"file.name":"bad.csv"`)
	n.expectFromConsole(operator, run, runAt("erp", ""), http.StatusForbidden, "")
	n.expectFromConsole(deployer, run, runProgram(`"${secret:other}"`), http.StatusUnprocessableEntity, "no grant for secret:other")

	// Masking would miss a secret that is spelled backward.
	n.expectFromConsole(deployer, run, runProgram(`error("<${secret:pin}" | explode | reverse | implode)`), http.StatusOK, "line 1: ***")
	n.expectFromConsole(deployer, run, runAt("bank", ""), http.StatusOK, `"pgp.signer"`)
	edited := runAt("bank", "step: pgp\nwith: {action: sign, armor: true, private_keys: ['${secret:key}']}")
	n.expectFromConsole(deployer, run, edited, http.StatusOK, "gets *** instead of ${secret:key}")
	for _, event := range []string{"location shop.orders, message " + id, "port shop.bank, results in the workbench"} {
		n.AwaitOutput(event, "events", "-o", "json")
	}

	large, misnamed := runAt("erp", ""), runAt("erp", "")
	large.Case.Inputs[0].Content = make([]byte, apitypes.MaxTestCaseBytes+1)
	misnamed.SaveAs = "../a"
	n.expectFromConsole(deployer, run, large, http.StatusBadRequest, "limit of 4 MiB")
	n.expectFromConsole(deployer, run, misnamed, http.StatusBadRequest, "invalid test name")
	n.expectFromConsole(deployer, run, runProgram(`"a" * 40000000`), http.StatusOK, `"state":"failed"`)
	greedy := runAt("erp", "step: transform\nwith: {max_memory: 64GiB, program: '\"a\" * 1500000000 | until(false; .)'}")
	n.expectFromConsole(deployer, run, greedy, http.StatusOK, "memory limit of 1024 MiB")
	deliversWhileTheWorkbenchIsBusy(n, client, shop)

	n.Run("cluster", "set", "console.read_only=true")
	n.expectFromConsole(deployer, run, runProgram("."), http.StatusForbidden, "console.read_only")
	n.expectFromConsole(deployer, run, runAt("erp", ""), http.StatusOK, "0001-a.json")
}

func TestWorkbenchRunsOnlyOnGrantedNodes(t *testing.T) {
	const run = "/v1/workbench/run"
	n := startNode(t, "node-a", "cluster", "init", "edi", "--profile", testcluster.LongLeaseProfile)
	shop := n.folder("shop")
	n.Run("grant", "add", "shop", "directory:"+shop, "node:node-b")
	token := tokenIn.FindString(n.Run("token", "create", "team", "--applications", "shop:deploy"))
	r := runAt("erp", "")
	r.Draft.Source = shopApplication + "base_directory: " + shop + "\nhosts: {main: {clustered: true, possible_owners: [node-b]}}\n"
	r.Draft.Files = apitypes.StepFiles{"erp.jq": []byte(".")}
	n.expectFromConsole(token, run, r, http.StatusUnprocessableEntity, "no grant for node:node-a")
	n.Run("grant", "add", "shop", "node:node-a")
	r.Draft.Source = strings.ReplaceAll(r.Draft.Source, "node-b", "node-a")
	n.expectFromConsole(token, run, r, http.StatusOK, "0001-a.json")
}

func deliversWhileTheWorkbenchIsBusy(n *node, client *api.Client, shop string) {
	const requests = 5
	ctx, cancel := context.WithCancel(n.t.Context())
	defer cancel()
	results := make(chan error, requests)
	for range requests {
		go func() {
			_, err := client.RunWorkbench(ctx, runProgram("until(false; .)"))
			results <- err
		}()
	}
	if err := <-results; err == nil || !strings.Contains(err.Error(), "busy") {
		n.t.Errorf("got %v, want a refusal of one request", err)
	}
	writeFile(n.t, orderRows(2, 0), shop, "good.csv")
	must(n.t, os.Rename(filepath.Join(shop, "good.csv"), filepath.Join(shop, "in", "good.csv")))
	await.Success(n.t, testcluster.Timeout, func() error {
		_, err := os.Stat(filepath.Join(shop, "out", "0001-good.json"))
		return err
	})
	cancel()
	await.Success(n.t, testcluster.Timeout, func() error {
		_, err := client.RunWorkbench(n.t.Context(), runProgram("."))
		return err
	})
}
