package brokers

import (
	"bytes"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/delayproxy"
	"github.com/fairlead-io/fairlead/internal/testkit/pythonenv"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

const registryPassword = "registry-password"

// registry is Kafka with Apicurio Registry. Fairlead reaches the registry through a gateway, which
// requires TLS and a login, and can be cut off.
type registry struct {
	*servers.Kafka
	python string
	// direct is the URL for other clients.
	direct, url, caFile string
	line                *delayproxy.Proxy
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	must(t, err)
	return string(content)
}

func startRegistry(t *testing.T) *registry {
	t.Helper()
	testcluster.Reserve(t)
	r := &registry{python: pythonenv.Confluent(t), caFile: filepath.Join(t.TempDir(), "ca.pem")}
	apicurio := servers.Start(t, "apicurio")
	r.Kafka = servers.StartKafka(t, 1)
	r.direct = apicurio.Info["url"]
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: apicurio.Address(0)})
	gateway := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if request.Method != http.MethodGet {
			t.Errorf("Fairlead has sent %s %s", request.Method, request.URL)
		}
		if _, password, _ := request.BasicAuth(); password != registryPassword {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		request.Header.Del("Authorization")
		forward.ServeHTTP(w, request)
	}))
	t.Cleanup(gateway.Close)
	must(t, os.WriteFile(r.caFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: gateway.Certificate().Raw}), 0o644))
	r.line = delayproxy.Start(t, delayproxy.Config{Target: gateway.Listener.Addr().String()})
	r.url = strings.Replace(r.direct, "http://"+apicurio.Address(0), "https://"+r.line.Address, 1)
	return r
}

// client runs Confluent's Python client.
func (r *registry) client(t *testing.T, args ...any) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), r.python, "testdata/registry/client.py", r.Brokers[0].Address(0), r.direct)
	for _, arg := range args {
		cmd.Args = append(cmd.Args, fmt.Sprint(arg))
	}
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("client.py %v: %v\n%s", args, err, &stderr)
	}
	return string(out)
}

// register returns the prefix of records with an Avro schema.
func (r *registry) register(t *testing.T, subject, schema string) []byte {
	t.Helper()
	body, err := json.Marshal(map[string]string{"schema": schema})
	must(t, err)
	client := http.Client{Timeout: testcluster.Timeout}
	response, err := client.Post(r.direct+"/subjects/"+subject+"/versions", "application/json", bytes.NewReader(body))
	must(t, err)
	defer response.Body.Close()
	var answer struct{ ID byte }
	must(t, json.NewDecoder(response.Body).Decode(&answer))
	if answer.ID == 0 {
		t.Fatalf("cannot register %s: %s", subject, response.Status)
	}
	return []byte{0, 0, 0, 0, answer.ID}
}

func setSecret(t *testing.T, cli testcluster.CLI, name, value string) {
	t.Helper()
	cmd := cli.Command("secret", "set", name)
	cmd.Stdin = strings.NewReader(value)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("secret set %s: %v\n%s", name, err, out)
	}
}

func (r *registry) startCluster(t *testing.T, nodes int) *testcluster.Cluster {
	t.Helper()
	c := testcluster.Start(t, nodes, testcluster.Adapters(t, "file", "queue", "sql", "steps"))
	setSecret(t, c.CLI(t, c.Nodes[0]), "schemas", registryPassword)
	return c
}

// startFlow is like the function of that name. REGISTRY stands for the step's connection.
func (r *registry) startFlow(t *testing.T, nodes int, deployment string) flow {
	t.Helper()
	connection := fmt.Sprintf(`url: %q, ca_file: %q, user: fairlead, password: "${secret:schemas}"`, r.url, r.caFile)
	return deployFlow(t, r.startCluster(t, nodes), r.Properties(), strings.ReplaceAll(deployment, "REGISTRY", connection))
}

// Each kind of record is decoded and encoded again, as single messages and in bulk. A port without
// key_subject must send the original key.
func TestRegistryRecordsSuitOtherClients(t *testing.T) {
	r := startRegistry(t)
	const payment = `{"id":9223372036854775807,"amount":-12345678901234567890.10,"at":"1969-12-31T23:59:59.999999Z","due":"2027-01-05",` +
		`"trace":"123e4567-e89b-12d3-a456-426614174000","raw":"AAr/","rates":{"EUR":[0.1,"Infinity"]},"event":{"shop.Canceled":{"by":"Müller"}}}`
	kinds := map[string]struct{ settings, json string }{
		"avro":      {json: payment},
		"java":      {json: payment},
		"reference": {json: `{"color":"BLUE"}`},
		"json":      {json: `{"id":9223372036854775807}`},
		"protobuf": {
			settings: "message: shop.Events.Payment,",
			json:     `{"id":"9223372036854775807","line_count":0,"total":{"cents":"-5"},"at":"1970-01-01T00:00:00.000000001Z","raw":"AAr/"}`,
		},
	}
	schema := readFile(t, "testdata/registry/payment.avsc")
	java := servers.StartAvro(t, schema)
	written, prefix := java.Write(t), r.register(t, "java-value", schema)

	locations, ports := "\nreceive_locations:", "\nsend_ports:\n  folder: {host: main, adapter: file, endpoint: {FOLDER}}"
	var want []string
	for kind, c := range kinds {
		for _, topic := range []string{kind, kind + "-single", kind + "-bulk", kind + "-same-key"} {
			r.CreateTopic(t, topic, 1, nil)
		}
		if kind == "java" {
			staleKey := []servers.RawKafkaHeader{{Name: "Fairlead-Context-registry.key", Value: []byte(`{"n":1}`)}}
			r.SendRaw(t, kind, servers.RawKafkaRecord{Value: slices.Concat(prefix, written), Headers: staleKey})
		} else {
			r.client(t, "send", kind, kind)
		}
		fill := strings.NewReplacer("KIND", kind, "KEY", "key_subject: avro-key, key_version: 1",
			"ENCODE", fmt.Sprintf("action: encode, REGISTRY, %s subject: %s-value, version: latest", c.settings, kind))
		locations += fill.Replace(`
  KIND-single:
    host: main
    adapter: queue
    endpoint: {BROKER, topic: KIND, consumer: KIND-single}
    steps: [{step: registry, with: {action: decode, REGISTRY, key: true}}]
    to: [KIND-single-out, folder]
  KIND-bulk:
    host: main
    adapter: queue
    endpoint: {BROKER, topic: KIND, consumer: KIND-bulk, batch: {format: records, wait: 100ms}}
    steps: [{step: registry, with: {action: decode, REGISTRY, key: true, format: records}}, {step: transform, with: {program: .}}]
    to: [KIND-bulk-out, KIND-same-key-out]`)
		ports += fill.Replace(`
  KIND-single-out:
    host: main
    adapter: queue
    endpoint: {BROKER, topic: KIND-single}
    steps: [{step: registry, with: {ENCODE, KEY}}]
  KIND-bulk-out:
    host: main
    adapter: queue
    endpoint: {BROKER, topic: KIND-bulk, split: {format: records}}
    steps: [{step: registry, with: {ENCODE, KEY, format: records}}]
  KIND-same-key-out:
    host: main
    adapter: queue
    endpoint: {BROKER, topic: KIND-same-key, split: {format: records}}
    steps: [{step: registry, with: {ENCODE, format: records}}]`)
		want = append(want, c.json)
	}
	f := r.startFlow(t, 1, locations+ports)

	slices.Sort(want)
	await.Success(t, testcluster.Timeout, func() error {
		if got := slices.Sorted(slices.Values(f.lines(t))); !slices.Equal(got, want) {
			return fmt.Errorf("the folder has\n%q\nwant\n%q", got, want)
		}
		return nil
	})
	for kind := range kinds {
		for _, topic := range []string{kind + "-single", kind + "-bulk", kind + "-same-key"} {
			if kind != "java" {
				r.client(t, "expect", kind, topic)
				continue
			}
			await.Until(t, topic+" has a record", func() bool { return len(r.ReadRaw(t, topic)) > 0 })
			sent := r.ReadRaw(t, topic)[0]
			if len(sent.Key) > 0 {
				t.Errorf("%s has the key %q, but the record had none", topic, sent.Key)
			}
			record, hasPrefix := bytes.CutPrefix(sent.Value, prefix)
			if got, want := java.Describe(t, record), java.Describe(t, written); got != want || !hasPrefix {
				t.Errorf("Java reads %s from %s, want %s", got, topic, want)
			}
		}
	}
}
