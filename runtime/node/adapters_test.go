package node

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/internal/bincopy"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
	"github.com/fairlead-io/fairlead/runtime/node/internal/distribution"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// buildVariable makes the tray and stamps adapters add its value to what they write.
const buildVariable = "TEST_BUILD"

// build is a script that runs one of this binary's adapters.
type build struct{ adapter, content, sum string }

func newBuild(t *testing.T, adapter, mark string) build {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skip("needs a shell")
	}
	program := filepath.Join(withAdapter(t, adapter), handler.Prefix+adapter)
	return buildOf(adapter, fmt.Sprintf("#!/bin/sh\n%s=%s exec %s\n", buildVariable, mark, program))
}

func buildOf(adapter, content string) build {
	return build{adapter, content, fmt.Sprintf("%x", sha256.Sum256([]byte(content)))}
}

func (b build) upload() api.AdapterUpload {
	return api.AdapterUpload{FileName: "any-name", SHA256: b.sum, Size: int64(len(b.content)), Content: strings.NewReader(b.content)}
}

func (b build) pin() string { return fmt.Sprintf("adapters: {%s: {sha256: [%s]}}\n", b.adapter, b.sum) }

func (b build) install(t *testing.T, dir string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, "new"), []byte(b.content), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(filepath.Join(dir, "new"), filepath.Join(dir, handler.Prefix+b.adapter)); err != nil {
		t.Fatal(err)
	}
}

// startStores starts a node with the adapters in dir for each element of accepts.
func startStores(t *testing.T, dir string, accepts ...bool) *trays {
	t.Helper()
	t.Parallel()
	c := &trays{t: t, root: t.TempDir()}
	c.nodes = startPrepared(t, func(n *Node) {
		n.cfg.File.Node.AdapterDirs = []string{dir}
		n.cfg.File.Node.AdapterPush = accepts[n.name[len(n.name)-1]-'a']
	}, slices.Repeat([]string{longLease}, len(accepts))...)
	until(t, "the cluster is ready", func() bool {
		return !slices.ContainsFunc(c.nodes, func(n *Node) bool {
			return !n.leaseHolder.Lease().Valid() || !n.peers.Upgraded()
		})
	})
	// The reply to a push omits a node whose platform is not known yet.
	until(t, "the first node knows every store", func() bool {
		known := map[string]bool{}
		c.nodes[0].ledger.View(func(s *pb.State) {
			for _, session := range s.GetSessions() {
				if session.GetAdapterStore() != nil {
					known[session.GetNode()] = true
				}
			}
		})
		return len(known) == len(c.nodes)
	})
	return c
}

func (c *trays) push(b build) *apitypes.AdapterVersion {
	c.t.Helper()
	v, err := c.nodes[0].backend.PushAdapter(api.WithCaller(c.t.Context(), "anna"), b.upload())
	if err != nil {
		c.t.Fatal(err)
	}
	return v
}

// awaitAdapterAlert waits for an alert that contains text, or for none if text is empty.
func (c *trays) awaitAdapterAlert(text string) {
	c.t.Helper()
	until(c.t, fmt.Sprintf("the adapter alert is %q", text), func() bool {
		s, err := c.nodes[0].backend.Status(c.t.Context())
		if err != nil || !s.Cluster.Quorum {
			return false
		}
		found := slices.ContainsFunc(s.Attention, func(a api.Attention) bool { return a.Type == "adapter-missing" && strings.Contains(a.Text, text) })
		return found == (text != "")
	})
}

const pinnedTrays = `
hosts: {intake: {clustered: true}, outbound: {}}
receive_locations:
  a: {host: intake, @a}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {host: outbound, @out}}
`

func TestEachApplicationRunsThePushedVersionThatItPins(t *testing.T) {
	one, two := newBuild(t, "tray", "/1"), newBuild(t, "tray", "/2")
	c := startStores(t, t.TempDir(), true, true, false)
	v := c.push(one)
	if !slices.Equal(v.Nodes, []string{"node-a", "node-b"}) || len(v.Missing) != 1 || v.Missing[0].State != apitypes.AdapterDisallowed {
		t.Errorf("got %+v, want it on the nodes that allow pushes", v)
	}
	_, err := c.nodes[0].backend.Deploy(t.Context(), api.DeployRequest{Source: "send_ports: {out: {adapter: tray, endpoint: {}}}"})
	if err == nil || !strings.Contains(err.Error(), "adapters: {tray: {sha256: [CHECKSUM]}}") {
		t.Errorf("without a pin, got %v, want the pin to add", err)
	}
	c.deploy(one.pin() + pinnedTrays)
	c.deploy("application: other\n" + one.pin() + strings.ReplaceAll(pinnedTrays, "@a", "@b"))
	c.stamped("/1")
	c.awaitAdapterAlert("node-c cannot take over")

	c.push(two)
	c.stamped("/1")
	c.deploy(two.pin() + pinnedTrays)
	c.stamped("/2")
	name := c.put("b", 1)[0]
	until(t, "the other application keeps its version", func() bool { return slices.Contains(c.lines("out"), name+"/1") })
	versions, _ := c.nodes[0].backend.AdapterVersions(t.Context())
	if len(versions) != 2 || fmt.Sprint(versions[0].UsedBy, versions[1].UsedBy) != "[other] [default]" {
		t.Errorf("got versions %+v", versions)
	}

	if _, err := c.nodes[0].backend.Restore(t.Context(), 1, false); err != nil {
		t.Fatal(err)
	}
	c.stamped("/1")
	if opened := strings.Join(c.lines("opened"), " "); strings.Count(opened, "other.a") != 1 {
		t.Errorf("the other application was restarted: %s", opened)
	}

	stored := filepath.Join(c.nodes[1].cfg.File.Node.DataDir, "adapter-store", two.sum, handler.Prefix+"tray")
	if err := os.WriteFile(stored, []byte("damaged"), 0o700); err != nil {
		t.Fatal(err)
	}
	until(t, "the damaged file is fetched again", func() bool {
		data, _ := os.ReadFile(stored)
		return string(data) == two.content
	})
}

func TestPinChoosesTheVersionOfAStep(t *testing.T) {
	c := startStores(t, withAdapter(t, "tray"), true)
	source := strings.Replace(pinnedTrays, "to: [out]", "to: [out], steps: [{step: stamp, with: {word: w}}]", 1)
	for _, mark := range []string{"/1", "/2"} {
		b := newBuild(t, "stamps", mark)
		c.push(b)
		c.deploy(b.pin() + source)
		c.stamped("+w" + mark)
	}
}

func TestPinPicksUpACopiedBinaryWithoutARestart(t *testing.T) {
	dir := t.TempDir()
	newBuild(t, "tray", "/1").install(t, dir)
	c := startStores(t, dir, false, false)
	c.deploy(pinnedTrays)
	two, three := newBuild(t, "tray", "/2"), newBuild(t, "tray", "/3")
	two.install(t, dir)
	c.stamped("/1")
	c.deploy(two.pin() + pinnedTrays)
	c.stamped("/2")

	broken := buildOf("tray", "#!/bin/sh\necho no such library >&2; exit 3\n")
	broken.install(t, dir)
	reply, err := c.nodes[0].backend.Deploy(t.Context(), api.DeployRequest{Source: c.expand(broken.pin() + pinnedTrays)})
	if err != nil || !strings.Contains(fmt.Sprint(reply.Warnings), "cannot use the binary") {
		t.Errorf("pin a file that does not start: got %+v, %v", reply, err)
	}
	c.awaitAdapterAlert("pins it (node node-")

	// A pin that comes before its file changes nothing until the file is there.
	c.deploy(three.pin() + pinnedTrays)
	c.awaitAdapterAlert("no running member has adapter tray")
	c.stamped("/2")
	three.install(t, dir)
	until(t, "the new binary runs", func() bool {
		if len(c.lines("out")) == c.count {
			c.put("a", 1)
		}
		return strings.Contains(strings.Join(c.lines("out"), " "), "/3")
	})
	c.awaitAdapterAlert("")

	// Both earlier files are gone from the directory by now.
	c.deploy(two.pin() + pinnedTrays)
	c.stamped("/2")
	c.deploy(pinnedTrays)
	c.stamped("/1")
}

func TestRefusedPushChangesNothing(t *testing.T) {
	good := newBuild(t, "tray", "")
	c := startStores(t, t.TempDir(), true, false)
	n := c.nodes[0]
	for want, change := range map[string]func(*api.AdapterUpload){
		"the transfer stopped":  func(u *api.AdapterUpload) { u.Size++ },
		"arrived with checksum": func(u *api.AdapterUpload) { u.Content = strings.NewReader(strings.ToUpper(good.content)) },
		"512 MiB":               func(u *api.AdapterUpload) { u.Size, u.Content = apitypes.MaxAdapterSize+1, nil },
		"64 hexadecimal digits": func(u *api.AdapterUpload) { u.SHA256 = "../raft" },
		"does not start":        func(u *api.AdapterUpload) { *u = buildOf("tray", "#!/bin/sh\nexit 3\n").upload() },
	} {
		upload := good.upload()
		change(&upload)
		if _, err := n.backend.PushAdapter(t.Context(), upload); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if _, err := c.nodes[1].backend.PushAdapter(t.Context(), good.upload()); err == nil || !strings.Contains(err.Error(), "node.adapter_push") {
		t.Errorf("on a node that allows no pushes, got %v", err)
	}
	files, _ := filepath.Glob(filepath.Join(n.cfg.File.Node.DataDir, "adapter-store", "*", "*"))
	if versions, _ := n.backend.AdapterVersions(t.Context()); len(versions)+len(files) > 0 {
		t.Errorf("refused pushes left %v and %v", versions, files)
	}

	c.push(good)
	events, _ := n.backend.Events(t.Context(), 0)
	count := map[string]int{}
	for _, e := range events {
		count[e.Kind]++
		if e.Kind == "adapter-pushed" && !strings.HasPrefix(e.By, "anna") {
			t.Errorf("event %+v does not name the caller", e)
		}
	}
	if count["adapter-uploaded"] != 2 || count["adapter-pushed"] != 1 {
		t.Errorf("got events %v, want an upload for each file that ran, and one push", count)
	}
}

func TestUnusedBinariesAreRemoved(t *testing.T) {
	c := startStores(t, t.TempDir(), true)
	n := c.nodes[0]
	earlier, current, unused := newBuild(t, "tray", "/1"), newBuild(t, "tray", "/2"), newBuild(t, "tray", "/3")
	for _, b := range []build{earlier, current} {
		c.push(b)
		c.deploy(b.pin() + pinnedTrays)
	}
	c.push(unused)
	for _, days := range []time.Duration{6, 8} {
		n.distributor.Sweep(time.Now().Add(days * 24 * time.Hour))
		for b, want := range map[build]bool{earlier: true, current: true, unused: days < 7} {
			if _, err := os.Stat(filepath.Join(n.cfg.File.Node.DataDir, "adapter-store", b.sum)); (err == nil) != want {
				t.Errorf("after %d days, %q: got %v, want kept: %t", days, b.content, err, want)
			}
		}
	}
}

func TestPushThroughAWitnessIsTestedOnAMember(t *testing.T) {
	t.Parallel()
	b := newBuild(t, "tray", "")
	nodes := startPrepared(t, func(n *Node) {
		n.cfg.File.Node.AdapterPush = true
		if n.name == "node-b" {
			n.cfg.File.Node.Role = "witness"
		}
	}, longLease, longLease)
	until(t, "the member has the binary", func() bool {
		v, err := nodes[1].backend.PushAdapter(t.Context(), b.upload())
		return err == nil && slices.Equal(v.Nodes, []string{"node-a"})
	})

	// At its next start, the member uses the binary only if it still allows pushes.
	section := nodes[0].cfg.File.Node
	for _, section.AdapterPush = range []bool{true, false} {
		binaries := adapters.Of()
		until(t, fmt.Sprintf("the store follows adapter_push: %t", section.AdapterPush), func() bool {
			n := nodes[0]
			store := bincopy.New(filepath.Join(section.DataDir, "adapter-store"), n.log)
			cfg := distribution.Config{Node: section, Store: store, Adapters: binaries, Ledger: n.ledger, Deployed: n.deployed, Log: n.log}
			distribution.New(cfg).LoadStored(t.Context())
			return (len(binaries.Stored()) > 0) == section.AdapterPush
		})
	}
}

func TestDeploymentNamesTheBinaryThatAPinSelects(t *testing.T) {
	dir := t.TempDir()
	installed, next := newBuild(t, "tray", "/1"), newBuild(t, "tray", "/2")
	installed.install(t, dir)
	c := startStores(t, dir, true)
	cluster := &c.nodes[0].backend
	c.deploy(pinnedTrays)
	c.deploy(installed.pin() + pinnedTrays)

	_, err := cluster.Deploy(t.Context(), api.DeployRequest{Source: c.expand(next.pin() + pinnedTrays)})
	if err == nil || !strings.Contains(err.Error(), "push the file first") {
		t.Errorf("before the push, got %v", err)
	}
	c.push(next)
	for pin, want := range map[string]string{
		next.pin(): "will run version 1.0.0 (" + next.sum[:12],
		strings.Replace(next.pin(), "]", ", "+installed.sum+"]", 1): "stays at version 1.0.0 (" + installed.sum[:12],
	} {
		reply, err := cluster.Deploy(t.Context(), api.DeployRequest{Source: c.expand(pin + pinnedTrays), DryRun: true})
		if err != nil || !strings.Contains(fmt.Sprint(reply.Differences), want) {
			t.Errorf("got %+v, %v, want %q", reply, err, want)
		}
	}
	reply, err := cluster.Restore(t.Context(), 1, false)
	if err != nil || !strings.Contains(fmt.Sprint(reply.Warnings), "deployment 1 has no pin") {
		t.Errorf("a rollback that keeps the binary: got %+v, %v, want a warning", reply, err)
	}
}

// The node that deploys waits for this index before it reads which adapters the others have.
func TestObtainReportsAnIndexThatCoversChangesWithoutAnEvent(t *testing.T) {
	n := startStores(t, t.TempDir(), true).nodes[0]
	noEvent := &pb.Command{Kind: &pb.Command_Grant{Grant: &pb.Grant{}}}
	if err := n.peers.ProposeAndApply(t.Context(), noEvent); err != nil {
		t.Fatal(err)
	}
	var applied uint64
	n.ledger.View(func(s *pb.State) { applied = s.GetIndex() })
	reply, err := distribution.Server{Distributor: n.distributor}.Obtain(t.Context(), &peerpb.ObtainAdaptersRequest{})
	if err != nil || reply.GetIndex() < applied {
		t.Errorf("got index %d and error %v, want at least %d", reply.GetIndex(), err, applied)
	}
}

func TestOnlyAMissingDefaultDirectoryIsSkipped(t *testing.T) {
	present := t.TempDir()
	missing := filepath.Join(present, "missing")
	for name, c := range map[string]struct {
		packaged   string
		dirs, want []string
	}{
		"missing default":  {missing, []string{missing, present}, []string{present}},
		"only directory":   {missing, []string{missing}, []string{missing}},
		"existing default": {present, []string{present, missing}, []string{present, missing}},
		"named by a user":  {missing, []string{"typo", present}, []string{"typo", present}},
	} {
		if got := withoutMissingDefault(c.dirs, c.packaged); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
