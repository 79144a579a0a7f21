//go:build linux

package week

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/disks"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/proof"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// An application is a deployed flow with its servers. One goroutine uses it at a time.
type application struct {
	flow
	week             *week
	dir              string
	disk             *disks.Disk // has the local folders, if there are any
	database         *database   // is shared by the PostgreSQL endpoints
	locations, ports []*endpoint
	secrets          map[string]string
	oracle           *oracle
	records          int
	lastTrigger      time.Time
	// found has the oracle's findings so far, so that each counts for only one mishap.
	found map[finding]bool
	// failures has the details of each failed check.
	failures map[failure][]string
	// finished names the mishaps that the application has been through.
	finished []string

	// These fields belong to the current mishap.
	t      *testing.T
	mishap mishap
	items  []*item
}

// newApplication creates a flow's files and starts its servers.
func newApplication(t *testing.T, w *week, f flow) *application {
	a := &application{
		flow: f, week: w, dir: filepath.Join(w.dir, f.name), oracle: newOracle(),
		secrets: map[string]string{}, found: map[finding]bool{}, failures: map[failure][]string{},
	}
	f.create(t, a.dir)
	if f.name == "e-invoice" {
		servers.CompleteEInvoice(t, a.dir)
		must(t, os.CopyFS(filepath.Join(w.dir, "commands"), os.DirFS(filepath.Join(a.dir, "commands"))))
	}
	d := readDeployment(t, a.dir)
	connect := func(endpoints map[string]*endpoint, arePorts bool) (sorted []*endpoint) {
		for _, name := range slices.Sorted(maps.Keys(endpoints)) {
			e := endpoints[name]
			e.app, e.name, e.isPort = a, name, arePorts
			e.connect(t)
			sorted = append(sorted, e)
		}
		return sorted
	}
	a.locations = connect(d.Locations, false)
	a.ports = connect(d.Ports, true) // these may refer to the locations

	// Secrets belong to the cluster, and some recipes use the same names.
	renamed := strings.ReplaceAll(d.source, "${secret:", "${secret:"+a.name+"-")
	must(t, os.WriteFile(filepath.Join(a.dir, "app.yaml"), []byte(renamed), 0o644))
	return a
}

// A deployment is a flow's app.yaml with its tables expanded, so that each endpoint can get its own server.
type deployment struct {
	Locations map[string]*endpoint `yaml:"receive_locations"`
	Ports     map[string]*endpoint `yaml:"send_ports"`
	source    string
}

func readDeployment(t *testing.T, dir string) deployment {
	expanded, err := config.Expand("app.yaml", []byte(readFile(t, dir, "app.yaml")))
	must(t, err)
	d := deployment{source: string(expanded)}
	must(t, yaml.Unmarshal(expanded, &d))
	return d
}

func (a *application) endpoints() []*endpoint { return slices.Concat(a.locations, a.ports) }

func (a *application) deploy(t *testing.T) {
	for name, value := range a.secrets {
		a.week.setSecret(t, name, value)
	}
	args := []string{"deploy", filepath.Join(a.dir, "app.yaml"), "--application", a.name}
	for section, endpoints := range map[string][]*endpoint{"receive_locations": a.locations, "send_ports": a.ports} {
		for _, e := range endpoints {
			for key, value := range e.values {
				text, _ := json.Marshal(value)
				args = append(args, "--set", fmt.Sprintf("%s.%s.endpoint.%s=%s", section, e.name, key, text))
			}
		}
	}
	a.week.cli(t).Run(args...)
	for _, e := range a.endpoints() {
		if e.afterDeploy != nil {
			e.afterDeploy()
		}
	}
}

// send adds new records to the sources. The changes apply to each item before it is sent.
func (a *application) send(records int, changes ...func(*item)) {
	for range records {
		a.records++
		a.put(&item{record: a.records, version: 1}, changes...)
	}
}

func (a *application) put(it *item, changes ...func(*item)) {
	source := a.sourceOf(it)
	if a.samples == nil {
		a.fillUnchanged(it)
	} else {
		a.sampleOf(it).fill(a.t, a.dir, it)
	}
	it.extraCalls = a.mishap.extraCalls
	if slices.ContainsFunc(a.ports, isLookup) {
		it.extraCalls += a.mishap.extraLookups
	}
	for _, change := range changes {
		change(it)
	}
	a.oracle.sent(it)
	a.items = append(a.items, it)
	must(a.t, source.put(it))
}

func (a *application) sampleOf(it *item) sample { return a.samples[it.record%len(a.samples)] }

// sourceOf returns the location of an item's sample. Without one, the locations take turns.
func (a *application) sourceOf(it *item) *endpoint {
	if a.samples == nil || a.sampleOf(it).location == "" {
		return a.locations[it.record%len(a.locations)]
	}
	return a.locations[slices.IndexFunc(a.locations, func(e *endpoint) bool { return e.name == a.sampleOf(it).location })]
}

// fillUnchanged sets the name and content of an item that must arrive unchanged. If the flow has several
// locations, the item must reach only the ports of its own.
func (a *application) fillUnchanged(it *item) {
	name := "order.csv"
	if inputs, err := os.ReadDir(filepath.Join(a.dir, "tests", "sample", "input")); err == nil {
		name = inputs[0].Name() // it matches the location's pattern
	}
	it.name = numbered(name, it.record)
	it.content = fmt.Sprintf(`{"order":%s,"customer":"Müller"}`, it.tag())
	if a.api != nil {
		changed := time.Now().Add(-3 * time.Second) // a poll skips the changes of the last second
		it.content = fmt.Sprintf(a.api.record, it.record, it.tag(), changed.UTC().Format(time.RFC3339))
	}
	for _, p := range a.ports {
		if len(a.locations) == 1 || slices.Contains(a.sourceOf(it).To, p.name) {
			it.outputs = append(it.outputs, output{p.name, it.content})
		}
	}
}

// collect passes the destinations' new messages to the oracle.
func (a *application) collect() {
	for _, p := range a.ports {
		if p.service != nil {
			maps.Copy(a.oracle.calls, p.service.countCalls())
		}
		if query := a.rowQueries[p.name]; query != "" {
			for _, row := range a.database.newRows(a.t, query) {
				a.oracle.received(p.name, row)
			}
		}
		if p.take == nil {
			continue
		}
		arrivals, err := p.take()
		must(a.t, err)
		for _, arrived := range arrivals {
			p.taken.Add(proof.Arrival{Name: arrived.name, Items: anyTag.FindAllString(arrived.content, -1)}, proof.Sum([]byte(arrived.content)))
			if p.Batch != nil || p.Properties["split"] != nil {
				a.oracle.receivedBatch(p.name, splitRows(arrived, p.Batch["format"] == "csv"))
			} else {
				a.oracle.received(p.name, arrived)
			}
		}
	}
}

// splitRows turns each row of a file into a file of its own, in order.
func splitRows(file arrival, hasHeader bool) (rows []arrival) {
	header := ""
	if hasHeader {
		header = strings.SplitAfter(file.content, "\n")[0]
	}
	body := strings.TrimPrefix(file.content, header)
	for i, row := range strings.SplitAfter(strings.TrimSuffix(body, "\n"), "\n") {
		rows = append(rows, arrival{content: header + row, at: file.at.Add(time.Duration(i))})
	}
	return rows
}

// await reports whether a condition comes true in time. Meanwhile, consumers and the operator do their routine work.
func (a *application) await(limit time.Duration, holds func(status) bool) bool {
	return await.Every(a.t.Context(), 0, limit, func() bool {
		a.trigger()
		s, err := a.week.nextStatus()
		a.collect()
		return err == nil && holds(statusOf(s, a.name))
	})
}

// trigger requests the polls and batches that are too rare to wait for. The next call repeats a failed request.
func (a *application) trigger() {
	if time.Since(a.lastTrigger) < triggerInterval {
		return
	}
	a.lastTrigger = time.Now()
	if slices.ContainsFunc(a.locations, (*endpoint).needsTrigger) {
		a.pollNow()
	}
	for _, p := range a.ports {
		if p.Batch != nil {
			a.week.cli(a.t).Try("port", "batch", "close", p.fullName())
		}
	}
}

// pollNow saves the wait for the first poll of new items. Recovery is left to the schedule. The request
// fails for sources that push.
func (a *application) pollNow() {
	for _, e := range a.locations {
		_ = a.week.call(func(ctx context.Context, c *api.Client) error {
			_, err := c.SetLocation(ctx, e.fullName(), api.LocationPoll)
			return err
		})
	}
}

// setDown starts or ends an outage of the destinations.
func (a *application) setDown(down bool) {
	for _, p := range a.ports {
		if p.setDown != nil {
			p.setDown(down)
		}
	}
}

// setRTT sets the latency of the ports that use the network.
func (a *application) setRTT(rtt time.Duration) {
	for _, p := range a.ports {
		if p.proxy != nil {
			p.proxy.SetRTT(rtt)
		}
	}
}

// delivered reports whether every item of the current mishap has arrived.
func (a *application) delivered() bool { return a.countMissing() == 0 }

func (a *application) countMissing() (missing int) {
	for _, it := range a.items {
		if a.oracle.missing(it) {
			missing++
		}
	}
	return missing
}

// awaitItems reports whether every item of the current mishap arrives in time, and passes each status to observe.
// In a slow flow, the limit applies to each arrival instead of the whole backlog.
func (a *application) awaitItems(observe func(status)) bool {
	for {
		before := a.countMissing()
		progressed := a.await(patience, func(s status) bool {
			observe(s)
			return a.delivered() || a.slow && a.countMissing() < before
		})
		if !progressed || a.delivered() {
			return progressed
		}
	}
}

func (a *application) awaitDelivery() { a.awaitItems(a.resolveSuspended) }

func (a *application) begin(m mishap) {
	a.t.Log(time.Now().Format(time.TimeOnly), m.name)
	a.mishap, a.items = m, nil
}

// finish waits for the flow to recover from the current mishap, and records what went wrong.
func (a *application) finish() {
	a.awaitDelivery()
	a.checkClean()
	for _, f := range append(a.oracle.judge(), a.judgeHistory()...) {
		if !a.found[f] {
			a.found[f] = true
			a.report(f)
		}
	}
	a.finished = append(a.finished, a.mishap.name)
}

func (a *application) report(found ...finding) {
	for _, f := range found {
		key := failure{a.name, a.mishap.name, f.check}
		if a.failures[key] == nil {
			a.t.Logf("%s: %s", key, f.detail)
		}
		a.failures[key] = append(a.failures[key], f.detail)
	}
}
