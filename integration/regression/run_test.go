//go:build linux

package regression

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// run is one case on one node.
type run struct {
	testCase
	node *node
	// id starts the names of the run's endpoints. It is the same in every test run.
	id string
	// dir holds the run's files, whichever server serves them.
	dir string
	// deployment is the case's, pointed at the stand-ins.
	deployment object
	// isApplication is true if the run is deployed by itself.
	isApplication bool
	// refusal is why the node refused the deployment, or "".
	refusal string

	masks []mask
	// placed has the content of the input files, by path.
	placed map[string]string
	// portDirs are the directories that send ports write to.
	portDirs []string
	// probes read the stand-ins that hold something other than files.
	probes []func(*outcome) error
	// backlogs count the items that each source has yet to hand over.
	backlogs []func() (int, error)
	servers
}

// prepare starts the run's stand-ins, gives them the input, and points the deployment at them.
func (r *run) prepare(t *testing.T) {
	t.Helper()
	r.dir = filepath.Join(r.node.dir, "cases", r.id)
	must(t, os.MkdirAll(r.dir, 0o755))
	r.masks = masksFor(t, r.testCase, time.Now())
	r.placed = map[string]string{}
	r.deployment = parse(t, r.source(t))
	r.isApplication = r.refusal == "" && !canCombine(r.deployment)
	if r.isApplication {
		r.deployment["application"] = r.id
	}
	if r.node.isRelease() {
		r.deployment["defaults"] = releaseDefaults
	}
	for name := range child(r.deployment, "hosts") {
		delete(child(r.deployment, "hosts", name), "preferred_owners") // there is only one node
	}
	given := 0
	for _, section := range []string{"receive_locations", "send_ports"} {
		for _, name := range slices.Sorted(maps.Keys(child(r.deployment, section))) {
			e := endpoint{settings: child(r.deployment, section, name), isPort: section == "send_ports"}
			e.properties = child(e.settings, "endpoint")
			e.inputs = slices.DeleteFunc(slices.Clone(r.Files), func(in input) bool { return in.Endpoint != name })
			given += len(e.inputs)
			connect, err := standInFor(e.settings)
			if err != nil {
				t.Fatalf("%s: %v", r.Name, err)
			}
			connect(t, r, e)
			// No result may depend on the time of day.
			delete(e.settings, "window")
			delete(e.settings, "timezone")
			if !e.isPort {
				e.settings["schedule"] = object{"every": pollInterval.String()}
			}
		}
	}
	if given != len(r.Files) {
		t.Fatalf("%s: each key of files must start with the name of one location or port", r.Name)
	}
	delete(r.deployment, "base_directory") // the stand-ins have applied it
	if r.isOrdered() {
		r.node.arrivals.watch(t, r.portDirs)
	}
}

// source returns the case's deployment, or the one that its command prints on this node's build.
func (r *run) source(t *testing.T) string {
	t.Helper()
	if r.Command == nil {
		return format(t, r.Deployment)
	}
	cli := testcluster.NewCLI(t, t.TempDir())
	cli.Binary = r.node.build.BinaryWith(t, "file")
	for name, content := range r.ConfigFiles {
		writeFile(t, filepath.Join(cli.Dir, name), content)
	}
	var stderr strings.Builder
	cmd := cli.Command(r.Command...)
	cmd.Stderr = &stderr
	source, err := cmd.Output()
	if err != nil {
		r.refusal = fmt.Sprintf("%v: %s", err, &stderr)
		return "{}"
	}
	return string(source)
}

// canCombine reports whether a deployment works unchanged in one file with others. One without hosts
// would lose its default host, and one with counters or a defaults line would share them.
func canCombine(d object) bool {
	return d["hosts"] != nil && d["application"] == nil && d["counters"] == nil && d["defaults"] == nil
}

func (r *run) isOrdered() bool {
	return slices.ContainsFunc(endpoints(r.deployment), func(e object) bool { return e["ordered"] == true })
}

// owns reports whether a location or port on the node belongs to the run.
func (r *run) owns(name string) bool {
	return strings.HasPrefix(name, r.id+"-") || strings.HasPrefix(name, r.id+".")
}

// locations returns the latest status of the run's receive locations.
func (r *run) locations() (own []api.LocationStatus) {
	for _, l := range r.node.status.ReceiveLocations {
		if r.owns(l.Name) {
			own = append(own, l)
		}
	}
	return own
}

// finished returns nil if the run's locations are idle, and each item is either gone from its
// source, reported as suspended or held, or listed under stays.
func (r *run) finished() error {
	if r.refusal != "" {
		return nil
	}
	started, reported := false, 0
	for _, l := range r.locations() {
		if isBlocked(l) {
			return nil
		}
		if l.NotPolled || l.InFlight+l.InDoubt+l.Settling > 0 {
			return fmt.Errorf("a location is busy: %+v", l)
		}
		started = started || l.Received > 0 || l.Suspended > 0 || len(l.Left) > 0
		reported += l.Suspended + l.Held
	}
	waiting := 0
	for _, backlog := range r.backlogs {
		n, err := backlog()
		if err != nil {
			return err
		}
		waiting += n
	}
	if !started || waiting > reported {
		return fmt.Errorf("%d items are waiting; list files that are not picked up under stays: %+v", waiting, r.locations())
	}
	return nil
}

// isBlocked reports whether a location does nothing until its deployment changes.
func isBlocked(l api.LocationStatus) bool {
	return l.Disabled || l.Steps != nil && l.Steps.Error != ""
}
