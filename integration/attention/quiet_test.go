package attention

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// consume takes files from a folder as soon as they appear, until it has n distinct ones.
func (p *site) consume(folder string, got map[string]bool, n int) {
	p.t.Helper()
	deadline := time.Now().Add(testcluster.Timeout)
	for len(got) < n {
		if !pause.For(p.t.Context(), time.Millisecond) || time.Now().After(deadline) {
			p.t.Fatalf("%d of %d files have arrived:\n%s", len(got), n, p.alerts())
		}
		p.take(folder, got)
	}
}

// take takes the files that are in a folder now, and adds their contents to got.
func (p *site) take(folder string, got map[string]bool) {
	p.t.Helper()
	entries, _ := os.ReadDir(p.path(folder))
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), ".") {
			continue
		}
		p.rename(folder+"/"+e.Name(), "taken")
		content, err := os.ReadFile(p.path("taken"))
		if err != nil || got[string(content)] {
			p.t.Fatalf("%s is a duplicate or unreadable: %v", content, err)
		}
		got[string(content)] = true
	}
}

func TestHarmlessCrashesNeedNoAttention(t *testing.T) {
	if testing.Short() {
		t.Skip("restarts a node at least 20 times")
	}
	t.Parallel()
	const crashes, maxCrashes, files = 20, 80, 40
	p := start(t, 1)
	p.deploy("f")
	got := map[string]bool{}
	// Only some crashes fall between a rename and its commit, so they continue until one has.
	for round := 0; round < crashes || !strings.Contains(p.alerts(), "probably delivered"); round++ {
		if round == maxCrashes {
			t.Fatalf("no delivery was inferred in %d crashes:\n%s", round, p.alerts())
		}
		for i := range files {
			p.put(fmt.Sprintf("f/in/%d-%d.edi", round, i))
		}
		p.consume("f/out", got, len(got)+1)
		if err := p.c.Nodes[0].Kill(); err != nil {
			t.Fatal(err)
		}
		// A delivery is inferred only if its file is gone when the node returns.
		p.take("f/out", got)
		p.startNode(0)
		p.c.AwaitReady(t, p.c.Nodes[0])
		p.consume("f/out", got, (round+1)*files)
		testcluster.AwaitEmpty(t, p.path("f/in"), testcluster.Timeout)
	}
	// Crashes this close together are a crash loop, whose quarantine would end by itself after ten minutes.
	p.await("is quarantined")
	p.mustRun("node", "uncordon", p.c.Nodes[0].Name)
	p.await(nothing)
	if alerts := p.alerts(); !strings.Contains(alerts, "probably delivered") || strings.Contains(alerts, "acknowledge") {
		t.Errorf("want a note about inferred deliveries that asks for nothing:\n%s", alerts)
	}
}

func TestAlertOfAnIdlePortOnAnotherNodeEnds(t *testing.T) {
	if testing.Short() {
		t.Skip("starts three nodes")
	}
	t.Parallel()
	p := start(t, 3)
	p.make("spare")
	p.deploy("f", "{h: {clustered: true}}", "{h: {clustered: true}, far: {clustered: true, anti_affinity: [h]}}",
		"out: {host: h,", fmt.Sprintf("spare: {host: h, adapter: file, endpoint: {directory: %q}}\n", p.path("spare"))+
			"  out: {host: far, backup: spare, backup_after: 5s,")
	p.await(nothing)
	p.rename("f/out", "f/away")
	p.put("f/in/a.edi")
	p.consume("spare", map[string]bool{}, 1)
	p.await("port out is failing")
	if out, _ := p.run("port", "start", "out"); !strings.Contains(out, "was not stopped; retrying") {
		t.Errorf("port start printed %q", out)
	}
	p.rename("f/away", "f/out")
	await.Until(t, "the alert ends", func() bool { return !strings.Contains(p.alerts(), "port out") })
}
