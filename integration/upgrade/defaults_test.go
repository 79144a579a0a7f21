package upgrade

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/released"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// With the defaults up to 0.7, the mapping turns 19.90 into 1989 cents.
const versionedFile = `
application: NAME
base_directory: DIR
hosts: {edi: {clustered: true}}
receive_locations:
  orders: {host: edi, adapter: file, endpoint: {directory: orders, pattern: "*.edi", stable_for: 0s}, schedule: {every: 200ms}, to: [out]}
  clashes: {host: edi, adapter: file, endpoint: {directory: clashes, stable_for: 0s}, schedule: {every: 200ms}, to: [taken]}
  prices:
    host: edi
    adapter: file
    endpoint: {directory: prices, stable_for: 0s}
    schedule: {every: 200ms}
    steps:
      - {step: split, with: {format: lines}}
      - {step: transform, with: {program: "{id, cents: (.price * 100 | floor)}"}}
    to: [cents, late]
send_ports:
  out: {host: edi, adapter: file, endpoint: {directory: out}}
  taken: {host: edi, adapter: file, endpoint: {directory: taken, name: "{{filename}}", if_exists: fail}, retry: {attempts: 0}}
  cents: {host: edi, adapter: file, endpoint: {directory: cents}}
  late: {host: edi, adapter: file, endpoint: {directory: late}}
`

// versioned is an application that release 0.8.0 runs with one version of the defaults.
type versioned struct {
	name, dir, source string
	// matchesCase means that it has passed over a file whose name differs only in case.
	matchesCase bool
	orders      *stream
	clashing    []cluster.Item
	prices      int
}

func (v *versioned) path(name string) string { return filepath.Join(v.dir, name) }

// startVersioned leaves the application with traffic, a suspended message, and an item whose parts wait for a port.
func startVersioned(t *testing.T, f *fleet, name, line string, matchesCase bool) *versioned {
	t.Helper()
	v := &versioned{name: name, dir: t.TempDir(), matchesCase: matchesCase}
	v.source = line + strings.NewReplacer("NAME", name, "DIR", v.dir).Replace(versionedFile)
	for _, dir := range []string{"orders", "clashes", "prices", "out", "taken", "cents"} {
		must(t, os.Mkdir(v.path(dir), 0o700))
	}
	if matchesCase {
		must(t, put(v.path("orders"), cluster.Item{Name: "OLD.EDI", Content: []byte("passed over")}))
	}
	v.clashing = putAll(t, v.path("taken"), 1)
	putAll(t, v.path("clashes"), 1)
	f.MustDeploy(t, v.source, name+".edi")
	v.orders = startStream(t, v.path("orders"), v.path("out"))
	v.addPrices(t, "2.50", 250)
	wantMessages(t, f.Nodes[0], api.MessageFilter{Location: name + ".clashes", State: api.MessageSuspended}, 1)
	return v
}

// addPrices sends a file of two records, and waits for their results.
func (v *versioned) addPrices(t *testing.T, price string, cents int) {
	t.Helper()
	var records, want []string
	for range 2 {
		v.prices++
		records = append(records, fmt.Sprintf(`{"id": %d, "price": %s}`, v.prices, price))
		want = append(want, fmt.Sprintf(`{"id":%d,"cents":%d}`, v.prices, cents))
	}
	must(t, put(v.path("prices"), cluster.Item{Name: fmt.Sprint(v.prices, ".jsonl"), Content: []byte(strings.Join(records, "\n"))}))
	await.Success(t, testcluster.Timeout, func() error {
		if got := v.results(t, "cents"); !slices.Contains(got, want[0]) || !slices.Contains(got, want[1]) {
			return fmt.Errorf("%s has delivered %s, want also %s", v.name, got, want)
		}
		return nil
	})
}

func (v *versioned) results(t *testing.T, dir string) (all []string) {
	t.Helper()
	for _, name := range files(t, v.path(dir)) {
		data, err := os.ReadFile(filepath.Join(v.path(dir), name))
		must(t, err)
		all = append(all, strings.Join(strings.Fields(string(data)), ""))
	}
	slices.Sort(all)
	return all
}

// finish lets every message through, and checks that each has arrived once.
func (v *versioned) finish(t *testing.T, f *fleet) {
	t.Helper()
	must(t, os.Remove(filepath.Join(v.path("taken"), v.clashing[0].Name)))
	f.CLI(t, f.Nodes[0]).AwaitSuccess("message", "resume", "--all", "--location", v.name+".clashes", "--yes")
	must(t, os.Mkdir(v.path("late"), 0o700))
	arrived(t, v.path("out"), v.orders.finish(t))
	arrived(t, v.path("taken"), v.clashing)
	await.Success(t, testcluster.Timeout, func() error {
		if left := files(t, v.path("prices")); len(left) > 0 {
			return fmt.Errorf("%s has not finished %s", v.name, left)
		}
		return nil
	})
	if cents, late := v.results(t, "cents"), v.results(t, "late"); len(cents) != v.prices || !slices.Equal(cents, late) {
		t.Errorf("%s: got %s and %s, want the same %d records", v.name, cents, late, v.prices)
	}
	if _, err := os.Stat(filepath.Join(v.path("orders"), "OLD.EDI")); v.matchesCase && err != nil {
		t.Errorf("%s has picked up a file that it had passed over: %v", v.name, err)
	}
}

// Three nodes go from release 0.8.0 to the current version under traffic, at first with their old adapters.
func TestUpgradeGivesEveryApplicationTheSameDefaults(t *testing.T) {
	t.Parallel()
	before, now := builds(t, released.Eighth, workloadAdapters...)
	f := startFleet(t, 3, before)
	a, b := f.Nodes[0], f.Nodes[1]
	implied := startVersioned(t, f, "implied", "", true)
	latest := startVersioned(t, f, "v8", `defaults: "0.8"`, false)
	all := []*versioned{
		implied, latest,
		startVersioned(t, f, "v4", `defaults: "0.4"`, true),
		startVersioned(t, f, "v6", `defaults: "0.6"`, false),
		startVersioned(t, f, "v7", `defaults: "0.7"`, false),
	}
	latest.addPrices(t, "19.90", 1990)

	preview := f.CLI(t, a)
	preview.Binary = now.Binary
	out := preview.Run("upgrade", "preview", "--adapters", now.Adapters)
	if strings.Count(out, "ignore_case: false (orders)") != 2 {
		t.Errorf("the preview does not list the two locations that keep ignore_case:\n%s", out)
	}
	if strings.Count(out, "Check node-a, node-b, node-c:") != 2 {
		t.Errorf("the preview does not list the nodes for HTTP access and the cluster ports:\n%s", out)
	}

	staged := startWorkload(t, f)
	for i, build := range []testcluster.Build{withAdapters(now, before), now} {
		staged.inFlightDuring(t, fmt.Sprint("round-", i), func() {
			for _, n := range f.Nodes {
				f.replace(t, n, build)
			}
		})
		for _, v := range all {
			v.addPrices(t, "19.90", 1990)
		}
	}

	for _, v := range all {
		if reply, err := deploy(t, a, v.source); err != nil || reply.Changed {
			t.Errorf("%s: the same file gives %+v, %v; want no change", v.name, reply, err)
		}
	}
	edited := strings.Replace(implied.source, "every: 200ms", "every: 300ms", 1)
	if _, err := deploy(t, a, edited); err == nil || !strings.Contains(err.Error(), "orders.endpoint.ignore_case") {
		t.Errorf("a file that would select more: got %v, want an error that names ignore_case", err)
	}
	f.MustDeploy(t, strings.Replace(edited, `"*.edi"`, `"*.edi", ignore_case: false`, 1), "implied.edi")

	// A node of the release runs the new deployment with the same defaults.
	f.replace(t, b, before)
	f.moveHost(t, "implied.edi", b.Name)
	implied.addPrices(t, "19.90", 1990)
	f.replace(t, b, now)

	for _, v := range all {
		v.finish(t, f)
	}
	await.Success(t, testcluster.Timeout, func() error {
		s, err := ask(t, a, func(ctx context.Context, c *api.Client) (*api.Status, error) { return c.Status(ctx) })
		if err != nil {
			return err
		}
		for _, alert := range s.Attention {
			if strings.HasPrefix(alert.Name, latest.name+".") || strings.Contains(alert.Text, "application "+latest.name) {
				return fmt.Errorf("an application with the defaults of 0.8 has the alert %s", alert.Text)
			}
		}
		return nil
	})
}
