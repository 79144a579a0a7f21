package main

import (
	"bytes"
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/fairlead-io/fairlead/runtime/secrets"
)

const (
	flagPassphrase = "a long test passphrase"
	cannedTraffic  = `{"period": "hour", "step_ms": 60000, "points": [{"messages": 40}, {"messages": 2}]}`
	estateBindings = "${REPO}/internal/authoring/bindings/testdata/estate.xml"
)

// flagFixtures are the files in the directory of each run.
var flagFixtures = map[string]string{
	"app.yaml":    goodDeployment,
	"hosts.yaml":  "hosts: {edi: {clustered: true}}\n",
	"values.yaml": "hosts: {edi: {group: from-values}}\n",
	"passphrase":  flagPassphrase,
	"node.log":    "a log line\n",
	"bad.pem":     "not PEM",
	"typed.xml": `<BindingInfo><ReceivePortCollection><ReceivePort><ReceiveLocations><ReceiveLocation><Address>/in/*</Address>
<ReceiveLocationTransportType Name="FILE"/><ReceivePipeline Name="XMLReceive"/></ReceiveLocation></ReceiveLocations></ReceivePort></ReceivePortCollection>
<SendPortCollection><SendPort><PrimaryTransport><TransportType Name="NULL"/></PrimaryTransport>
<Filter><Group><Statement Property="BTS.ReceivePortName" Operator="6"/></Group></Filter></SendPort></SendPortCollection></BindingInfo>`,
}

// cannedAnswers stand in for routes that fakeNode does not implement.
var cannedAnswers = map[string]string{
	"GET /v1/queues/orders":                        `{"name": "orders", "waiting": 3, "last_sequence": 7, "readers": [{"name": "old"}]}`,
	"GET /v1/configuration":                        `{"deployment": {}}`,
	"GET /v1/deployments/newest":                   `{"version": 7, "source": "hosts: {}", "files": {"maps/a.xsl": "PGEvPg=="}}`,
	"GET /v1/deployments/7":                        `{"version": 7, "source": "hosts: {}", "files": {"maps/a.xsl": "PGEvPg=="}}`,
	"GET /v1/deployments/newest/differences":       `["host edi: added"]`,
	"GET /v1/applications/billing/deployments":     `[{"version": 7}, {"version": 6}]`,
	"GET /v1/messages/causes":                      `{}`,
	"GET /v1/traffic/overview":                     `{}`,
	"GET /v1/traffic":                              `{}`,
	"GET /v1/secrets":                              `[{"name": "bank"}]`,
	"GET /v1/deployments":                          `[{"version": 7}, {"version": 6}]`,
	"GET /v1/messages/" + suspendedID + "/content": "content",
	"POST /v1/messages/erase-preview":              `{"messages": [{"id": "` + suspendedID + `"}]}`,
	"POST /v1/messages/resend-preview":             `{"messages": [{"id": "` + suspendedID + `"}]}`,

	"GET /v1/locations/supplier-orders/traffic":         cannedTraffic,
	"GET /v1/ports/erp/traffic":                         cannedTraffic,
	"GET /v1/locations/supplier-orders/release-plan":    `{"location": "supplier-orders"}`,
	"GET /v1/locations/supplier-orders/release-preview": `{"location": "supplier-orders", "count": 1, "removed": 1}`,
}

var (
	overrideEffects = map[string]string{"--values=values.yaml": "from-values", "--set=hosts.edi.group=from-set": "from-set"}
	trafficEffects  = map[string]string{"--period=month": "period=month", "--svg": "Messages: 42"}
	filterEffects   = map[string]string{
		"--find=part1": "part1", "--search=word1": "word1", "--application=app1": "app1",
		"--location=loc1": "loc1", "--port=port1": "port1", "--where=size>4711": "4711",
		"--since=2020-01-02T03:04:05Z": "2020-01-02", "--until=2031-01-02T03:04:05Z": "2031-01-02",
	}
	placeEffects = map[string]string{
		"--config=other.yaml": "file other.yaml", "--data-dir=state": "file state/", "--socket=/tmp/other.sock": "/tmp/other.sock",
		"--node=node-x": "node-x", "--host=127.0.0.9": "127.0.0.9", "--port=${PORT}": "!:7946", "--adapter-push=true": "adapter_push: true",
		"--bind=127.0.0.8": "127.0.0.8",
	}
)

func effects(all ...map[string]string) map[string]string {
	merged := map[string]string{}
	for _, m := range all {
		maps.Copy(merged, m)
	}
	return merged
}

var flagCases = []flagCase{
	{command: "adapter push", args: "${REPO}/go.mod --address unix:none.sock", effects: map[string]string{"--sha256=00": "nothing was pushed"}},
	{command: "status", effects: map[string]string{
		"--address=unix:other.sock": "other.sock", "--output=json": `"cluster"`, "--timeout=1ns": "exit 3", "--cert=bad.pem": "exit 2",
		"--config=other.yaml": "other.yaml", "--context=other": `no context "other"`, "--ca=bad.pem": "bad.pem",
		"--token=token1": "Bearer token1", "--token-file=passphrase": "Bearer " + flagPassphrase,
	}},
	{command: "status", args: "--address=https://127.0.0.1:1 --cert=bad.pem", effects: map[string]string{"--key=other.key": "other.key"}},
	{command: "status", args: "--interval=1ms", effects: map[string]string{"--watch": "at least 100ms"}},
	{command: "status", effects: map[string]string{"--application=hr": "nothing is deployed in application"}},
	{command: "notify test", effects: map[string]string{"--application=hr": "/v1/applications/hr/notify/test"}},
	{command: "status", args: "--watch", limit: time.Second, effects: map[string]string{"--interval=100ms": strings.Repeat("GET /v1/status \n", 2)}},
	{command: "demo", args: "--adapters=${DIR}", setup: withDemo, effects: map[string]string{
		"--nodes=5": "nodes=5", "--items=7": "items=7", "--size=9": "size=9", "--rate=11": "rate=11", "--cause=stop": "cause=stop",
		"--keep": "keep=true", "--json": "json=true", "--adapters=elsewhere": "no adapters in elsewhere",
	}},
	{command: "events", effects: map[string]string{
		"--after=12": "after=12", "--group=edi": "!deployment 7", "--node=node-a": "!deployment 7", "--kind=deployed": "!lease expired", "--since=1h": "!deployment 7",
		"--until=2001-01-02": "!deployment 7", "--csv": "/v1/events/export", "--require-complete": "exit 1",
	}},
	{command: "events", limit: time.Second, effects: map[string]string{"--follow": "follow"}},
	{command: "deploy", args: "hosts.yaml", effects: effects(overrideEffects, map[string]string{"--dry-run": `"dry_run":true`, "--base=6": `"base":6`})},
	{command: "deploy", args: "hosts.yaml", effects: map[string]string{"--commit=abc": `"commit":"abc"`, "--note=why": `"note":"why"`, "--application=hr": "application: hr"}},
	{command: "validate", args: "hosts.yaml", effects: map[string]string{"--application=": "not a valid name"}},
	{command: "application diff", args: "hosts.yaml", effects: map[string]string{"--application=hr": "application: hr"}},
	{command: "application diff", args: "billing 6", effects: map[string]string{"--exit-code": "exit 1"}},
	{command: "application diff", args: "billing hosts.yaml", effects: effects(overrideEffects, map[string]string{"--application=billing": "application: billing"})},
	{command: "application show", args: "billing", effects: map[string]string{"--dir=saved": "file saved/maps/a.xsl\n<a/>"}},
	{command: "application rollback", args: "billing", effects: map[string]string{"--dry-run": `"dry_run":true`}},
	{command: "application remove", args: "billing", effects: map[string]string{"--dry-run": `"dry_run":true`, "--note=why": `"note":"why"`}},
	{command: "step list", effects: map[string]string{"--adapters=.": "!GET /v1/adapters"}},
	{command: "step describe", args: "split", effects: map[string]string{"--adapters=.": "!GET /v1/adapters"}},
	{command: "test step", args: "passphrase", effects: map[string]string{"--file=app.yaml": "either --location or --port"}},
	{command: "test step", args: "passphrase --file=hosts.yaml", effects: map[string]string{"--location=loc1": `no receive location "loc1"`, "--port=port1": `no send port "port1"`}},
	{command: "test step", args: "passphrase --file=hosts.yaml --port=port1", effects: map[string]string{"--adapters=elsewhere": "elsewhere"}},
	{command: "test step", args: "${DIR}/good.csv --file=${DIR}/app.yaml --location=orders --adapters=${DIR}", setup: withTrialSteps, effects: map[string]string{
		"--values=${DIR}/values.yaml": "from-values", "--set=receive_locations.orders.to=[errors]": "2 to errors",
		"--name=other.csv": "file.name = other.csv", "--property=a.b=c": "a.b = c", "--out-dir=out": "file out/2-second.xml", "--show=1": "1 not shown",
		"--command-dir=other-programs": "other-programs", "--preview=3": "| pay…", "--each-step": "after step 1 (lines), part 2 of 2", "--secret=a=missing": "--secret a: ",
	}},
	{command: "application graph", effects: map[string]string{
		"--format=mermaid": "flowchart LR", "--by-host": "1 location", "--focus=port/none": "no flow matches", "--host=none": "no flow matches", "--find=no-such": "no flow matches",
	}},
	{command: "application graph", args: "--find=healthy", effects: map[string]string{"--trouble": "no flow matches"}},
	{command: "host drill", args: "intake", effects: map[string]string{"--move": `"move":true`}},
	{command: "validate", args: "hosts.yaml", effects: map[string]string{"--values=missing.yaml": "missing.yaml", "--set=hosts.edi.bogus=1": "bogus"}},
	{command: "expand", args: "hosts.yaml", effects: map[string]string{"--values=missing.yaml": "missing.yaml", "--set=hosts.edi.bogus=1": "bogus"}},
	{command: "validate", args: "hosts.yaml values.yaml", effects: map[string]string{"--together": "hosts.yaml + values.yaml"}},
	{command: "validate", args: "app.yaml", effects: map[string]string{"--live": "is not installed"}},
	{command: "validate", args: "${APP} --live --adapters=${ADAPTERS} --only=in,out", setup: withFileAdapter, effects: map[string]string{
		"--items=1": "and 1 more", "--only=other": "send port other", "--write-test": "write test: wrote", "--endpoint-timeout=1ns": "1ns",
	}},
	{command: "validate", args: "${APP} --live", setup: withFileAdapter, effects: map[string]string{"--adapters=${ADAPTERS}": "a.edi"}},
	{command: "upgrade preview", setup: withFileAdapter, effects: map[string]string{"--adapters=${ADAPTERS}": "GET /v1/applications"}},
	{command: "adapter install", args: "--source=. --dir=bin", effects: map[string]string{"--source=checkout": "built in checkout", "--dir=other": "file other/fairlead-adapter-ftp"}},
	{command: "adapter list", effects: map[string]string{"--adapters=.": "!GET /v1/adapters"}},
	{command: "adapter create", args: "webdav", effects: map[string]string{
		"--language=python": ".py\n", "--kind=pushed": "sdk.Pulled", "--dir=elsewhere": "file elsewhere/", "--sdk=${REPO}": "replace github.com/fairlead-io/fairlead",
	}},
	{command: "adapter test", args: "missing", effects: map[string]string{"--case=other.yaml": "other.yaml"}},
	{command: "adapter test", args: "${ADAPTERS}/fairlead-adapter-file --case=${CASE} --only=nothing-matches", setup: withFileAdapter,
		effects: map[string]string{"--only=other-text": "other-text"}},
	{command: "step new", args: "redact", effects: map[string]string{
		"--language=python": ".py\n", "--dir=elsewhere": "file elsewhere/", "--sdk=${REPO}": "replace github.com/fairlead-io/fairlead",
	}},
	{command: "step check", args: "missing", effects: map[string]string{"--case=other.yaml": "other.yaml"}},
	{command: "test route", args: "--location=supplier-orders", effects: map[string]string{
		"--file=app.yaml": `"source":`, "--location=loc1": "loc1", "--adapter=adapter1": "adapter1", "--context=k=value1": "value1",
	}},
	{command: "test route", args: "--location=orders --file=hosts.yaml", effects: effects(overrideEffects, map[string]string{"--application=hr": "application: hr", "--file=values.yaml": "hosts.yaml + values.yaml"})},
	{command: "test step", args: "passphrase --file=hosts.yaml --port=port1", effects: map[string]string{"--application=": "not a valid name"}},
	{command: "deploy", args: "hosts.yaml --application=hr", effects: map[string]string{"--set=routes=[]": `application: hr\nroutes`}},
	{command: "certificate create", args: "OURS", effects: map[string]string{"--days=3650": time.Now().UTC().AddDate(0, 0, 3650).Format("until 2006-")}},
	{command: "init", args: "new", effects: map[string]string{"--list": "RECIPE", "--recipe=route-by-name": "INVOIC"}},
	{command: "test route", effects: map[string]string{"--message=" + suspendedID: suspendedID}},
	{command: "message list", effects: effects(filterEffects, map[string]string{"--cause=no-route": "cause=no-route", "--find=order": "text=order", "--search=order": "search=order", "--csv": "/v1/messages/export", "--outcome=filtered-out": "outcome=filtered", "--state=settled": "state=settled", "--history": "history=", "--notice=file-replaced": "notice=file-replaced", "--limit=17": "limit=17"})},
	{command: "message causes", effects: effects(filterEffects, map[string]string{"--find=order": "text=order", "--search=order": "search=order"})},
	{command: "message list", args: "--history", effects: map[string]string{"--require-complete": "does not report what its history covers"}},
	{command: "message find", args: "node.log", effects: effects(filterEffects, map[string]string{"--find=order": "text=order", "--search=order": "search=order", "--limit=17": "limit=17"})},
	{command: "message find", effects: map[string]string{"--sha256=" + strings.Repeat("ab", 32): "sha256=abab"}},
	{command: "message export", effects: map[string]string{
		"--application=app1": "application=app1", "--location=loc1": "location=loc1", "--port=port1": "port=port1",
		"--since=2021-01-02T03:04:05Z": "since=2021", "--until=2021-01-02T03:04:05Z": "until=2021",
		"--require-complete": "does not cover the whole selection", "--coverage": "note: in is at-least-once",
	}},
	{command: "message content", args: suspendedID, effects: map[string]string{"--part=3": "part=3", "--file=saved": "file saved\ncontent", "--port=erp": "port=erp"}},
	{command: "message content", args: suspendedID + " --port=erp", effects: map[string]string{"--response": "response=true", "--receipt=2": "receipt=2"}},
	{command: "message replace", args: suspendedID + " node.log --yes", effects: map[string]string{"--part=3": `"part":3`, "--dry-run": "dry_run"}},
	{command: "message replace", args: suspendedID + " node.log", effects: map[string]string{"--yes": "/replace"}},
	{command: "message erase", args: "--yes --state=settled", effects: effects(filterEffects, map[string]string{
		"--notice=file-replaced": "file-replaced", "--outcome=unknown": `"outcome":"unknown"`, "--dry-run": `!"ids"`, "--require-complete": `!"ids"`,
	})},
	{command: "message erase", args: "--yes", effects: map[string]string{"--state=discarded": "discarded"}},
	{command: "message erase", args: "--state=settled", effects: map[string]string{"--yes": `"ids"`}},
	{command: "message resend", args: suspendedID, effects: map[string]string{"--to=port2": "port2"}},
	{command: "message resend", args: "--all --yes", effects: effects(filterEffects, map[string]string{
		"--state=discarded": "discarded", "--notice=file-replaced": "file-replaced", "--resent-before=2021-01-02": "2021-01-02", "--dry-run": "!if_resends",
		"--outcome=unknown": `"outcome":"unknown"`, "--require-complete": "!if_resends",
	})},
	{command: "message resend", args: "--yes", effects: map[string]string{"--all": "if_resends"}},
	{command: "message resend", args: "--all", effects: map[string]string{"--yes": "if_resends"}},
	{command: "message resume", args: "--all", effects: effects(filterEffects, map[string]string{"--to=port2": "port2", "--cause=no-route": "no-route", "--dry-run": "!POST"})},
	{command: "message resume", effects: map[string]string{"--all": "POST /v1/messages/resume"}},
	{command: "message discard", args: "--all --yes", effects: effects(filterEffects, map[string]string{"--cause=no-route": "no-route", "--dry-run": "!POST"})},
	{command: "message discard", args: "--yes", effects: map[string]string{"--all": "POST /v1/messages/discard"}},
	{command: "message discard", args: "--all", effects: map[string]string{"--yes": "POST /v1/messages/discard"}},
	{command: "traffic", effects: map[string]string{
		"--application=default": "application=default", "--since=2026-03-01T00:00:00Z": "since=2026-03-01", "--until=2026-03-02T00:00:00Z": "until=2026-03-02",
	}},
	{command: "location traffic", args: "supplier-orders", effects: trafficEffects},
	{command: "port traffic", args: "erp", effects: trafficEffects},
	{command: "alert mute", args: "port erp --reason=work", effects: map[string]string{"--for=1d": `"duration_ms":86400000`, "--until=2031-01-02T03:04:05Z": "2031-01-02"}},
	{command: "alert mute", args: "port erp --for=1h", effects: map[string]string{"--reason=work": `"reason":"work"`}},
	{command: "counter set", args: "file 7", effects: map[string]string{"--key=acme": `"key":"acme"`, "--force": `"force":true`}},
	{command: "counter forget", args: "file", effects: map[string]string{"--key=acme": `"key":"acme"`}},
	{command: "location release", args: "supplier-orders", effects: map[string]string{"--as=delivered": "release-as-delivered", "--stopped-at=2026-03-29T14:05:00Z": "stopped_at="}},
	{command: "location release", args: "supplier-orders --as=delivered", effects: map[string]string{"--dry-run": "!POST", "--yes": "!without confirmation"}},
	{command: "location release", args: "--as=new", effects: map[string]string{"--all": "GET /v1/"}},
	{command: "token create", args: "ci --role=operator", effects: map[string]string{
		"--role=admin": `"admin"`, "--hosts=host1": "host1", "--groups=group1": "group1", "--locations=loc1": "loc1",
		"--valid-for=4711s": "4711", "--certificate=ci.pem": "-----BEGIN",
	}},
	{command: "token create", args: "shop", effects: map[string]string{"--queues=orders:put": "orders:put", "--applications=billing:view": "billing:view"}},
	{command: "queue peek", args: "orders", effects: map[string]string{"--from=17": "from=17", "--limit=17": "limit=17"}},
	{command: "queue put", args: "orders node.log", effects: map[string]string{"--id=id1": "id1", "--header=Name=value1": "value1"}},
	{command: "queue purge", args: "orders", effects: map[string]string{"--yes": `"last_sequence":7`, "--dry-run": "would delete 3"}},
	{command: "queue delete", args: "orders", effects: map[string]string{"--yes": "POST /v1/queues/orders/delete", "--dry-run": "would delete queue"}},
	{command: "queue delete", args: "orders --yes", effects: map[string]string{"--reader=old": `"reader":"old"`}},
	{command: "cluster set", effects: map[string]string{"--file=values.yaml": "from-values"}},
	{command: "cluster set", args: "notify.to=a@example.com", effects: map[string]string{"--dry-run": `"dry_run":true`}},
	{command: "cluster unset", args: "notify", effects: map[string]string{"--dry-run": `"dry_run":true`}},
	{command: "cluster token", effects: map[string]string{"--valid-for=4711s": "4711"}},
	{command: "cluster init", args: "edi --host=127.0.0.1", setup: withPort, effects: effects(placeEffects, map[string]string{"--profile=wan": "profile: wan"})},
	{command: "cluster join", args: "${JOIN} --host=127.0.0.1", setup: withCluster, effects: effects(placeEffects, map[string]string{"--witness": "role: witness"})},
	{command: "cluster recover", args: "--config=${FILE}", setup: withSurvivingQueue, effects: map[string]string{
		"--queues=rebuild":    "rebuilt from this node alone",
		"--config=other.yaml": "other.yaml", "--confirm=wrong-name": "wrong-name", "--node.data-dir=other-dir": "other-dir",
	}},
	{command: "node pprof", args: "cpu out.pprof", effects: map[string]string{"--seconds=7": "seconds=7", "--adapter=ftp": "adapter=ftp", "--host=edi": "host=edi"}},
	{command: "backup", args: "out.age", effects: map[string]string{"--passphrase-file=passphrase": flagPassphrase}},
	{command: "backup", args: "out.age --passphrase-file=passphrase", effects: map[string]string{"--no-journal": "no_journal"}},
	{command: "restore", args: "${BACKUP} --host=127.0.0.1", setup: withBackup, effects: effects(placeEffects, map[string]string{"--passphrase-file=node.log": "!exit 0", "--revoke-token=token1": "token1", "--verify-only": "can be restored", "--rehearsal": "This is a rehearsal"})},
	{command: "secret export", args: "out.age", effects: map[string]string{"--passphrase-file=passphrase": flagPassphrase}},
	{command: "secret import", args: "${FILE}", setup: withSecretExport, effects: map[string]string{
		"--replace": "POST /v1/secrets/bank", "--passphrase-file=node.log": "!GET /v1/secrets",
	}},
	{command: "doctor", effects: map[string]string{"--config=other.yaml": "other.yaml", "--bundle=out.zip": "file out.zip"}},
	{command: "doctor", args: "--bundle=out.zip", effects: map[string]string{"--log=node.log": "log.txt"}},
	{command: "import bindings", args: estateBindings, effects: map[string]string{
		"--timezone=Asia/Tokyo": "Asia/Tokyo", "--clustered=Nowhere": "Nowhere", "--drive=D=/srv/drive-d": "/srv/drive-d", "--broker=nats://broker.example:4222": "broker.example",
	}},
	{command: "import bindings", args: "typed.xml", effects: map[string]string{"--plain-xml": "!or pass --plain-xml"}},
	{command: "completion bash", effects: map[string]string{"--no-descriptions": "__completeNoDesc"}},
	{command: "completion zsh", effects: map[string]string{"--no-descriptions": "__completeNoDesc"}},
	{command: "completion fish", effects: map[string]string{"--no-descriptions": "__completeNoDesc"}},
	{command: "completion powershell", effects: map[string]string{"--no-descriptions": "__completeNoDesc"}},
}

func withDemo(t *testing.T) map[string]string {
	return map[string]string{"DIR": demoDir(t, t.TempDir())}
}

func withPort(t *testing.T) map[string]string {
	return map[string]string{"PORT": fmt.Sprint(newMachine(t).port)}
}

func withStoppedNode(t *testing.T) map[string]string {
	file, _ := stoppedNode(t, refusingAddress(t))
	return map[string]string{"FILE": file}
}

// perTest caches expensive setups until the end of the test that created them.
var perTest = map[*testing.T]any{}

func once[T any](t *testing.T, create func() T) T {
	if _, ok := perTest[t]; !ok {
		perTest[t] = create()
		t.Cleanup(func() { delete(perTest, t) })
	}
	return perTest[t].(T)
}

func withFileAdapter(t *testing.T) map[string]string {
	return once(t, func() map[string]string {
		adapters, in, out, dir := builtAdapters(t, "file"), t.TempDir(), t.TempDir(), t.TempDir()
		write(t, filepath.Join(in, "a.edi"), "a")
		write(t, filepath.Join(in, "b.edi"), "b")
		app, adapterCase := filepath.Join(dir, "app.yaml"), filepath.Join(dir, "case.yaml")
		write(t, adapterCase, `send: {endpoint: {directory: "${DIR}/out"}, folder: out}`)
		write(t, app, fmt.Sprintf(`hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, adapter: file, endpoint: {directory: %q, stable_for: 0s}, to: [out, other]}
send_ports:
  out: {host: h, adapter: file, endpoint: {directory: %q}}
  other: {host: h, adapter: file, endpoint: {directory: %q}}
`, in, out, dir))
		return map[string]string{"ADAPTERS": adapters, "APP": app, "CASE": adapterCase}
	})
}

// startCluster starts a real cluster of one.
func startCluster(t *testing.T) *machine {
	if testing.Short() {
		t.Skip("starts a node")
	}
	m := newMachine(t)
	if r := m.setUp("node-a", "init", "edi", "--host", "127.0.0.1", "--profile", "wan"); r.code != exitOK {
		t.Fatal(r.err)
	}
	m.start()
	m.awaitOutput(": quorum, leader", "status") // this node has no adapters, which is an alert
	return m
}

func withCluster(t *testing.T) map[string]string {
	m := once(t, func() *machine { return startCluster(t) })
	return effects(withPort(t), map[string]string{"JOIN": strings.Join(m.joinArgs()[1:], " ")})
}

func withBackup(t *testing.T) map[string]string {
	return once(t, func() map[string]string {
		m := startCluster(t)
		backup, passphrase := filepath.Join(m.dir, "backup.age"), filepath.Join(m.dir, "passphrase")
		write(t, passphrase, flagPassphrase)
		if r := m.run("backup", backup, "--passphrase-file", passphrase); r.code != exitOK {
			t.Fatal(r.err)
		}
		m.stop() // restore refuses while the original runs
		writeEncrypted(t, backup, must2(secrets.OpenFile(flagPassphrase, read(t, backup))))
		return effects(withPort(t), map[string]string{"BACKUP": backup, "PASSPHRASE": flagPassphrase})
	})
}

func writeEncrypted(t *testing.T, path string, data []byte) {
	write(t, path, string(sealCheaply(flagPassphrase, data)))
}

// sealCheaply encrypts with the lowest work factor. With the real one, each run would take seconds.
func sealCheaply(passphrase string, data []byte) []byte {
	recipient := must2(age.NewScryptRecipient(passphrase))
	recipient.SetWorkFactor(1)
	var out bytes.Buffer
	w := must2(age.Encrypt(&out, recipient))
	must2(w.Write(data))
	must(w.Close())
	return out.Bytes()
}

func withSecretExport(t *testing.T) map[string]string {
	return once(t, func() map[string]string {
		file := filepath.Join(t.TempDir(), "secrets.age")
		writeEncrypted(t, file, []byte(`{"bank": "value"}`))
		return map[string]string{"FILE": file, "PASSPHRASE": flagPassphrase}
	})
}
