package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

// This file compares Fairlead with Apache Camel. It watches only the destination.

const (
	// quietLimit is how long nothing may arrive before the remaining messages count as lost.
	quietLimit = 90 * time.Second
	kills      = 8
)

// BenchmarkCamelKills kills each product at even intervals of a backlog, and starts it again.
func BenchmarkCamelKills(b *testing.B) {
	for _, f := range []struct {
		name     string
		messages int
		start    func(*testing.B) flowMaker
	}{
		{"ftp", 3000, folderToFTP},
		{"sftp", 3000, sftpToFolder(0)},
		{"kafka", 10000, kafkaToKafka},
		{"postgres", 20000, kafkaToPostgres("")},
	} {
		b.Run(f.name, func(b *testing.B) {
			newFlow := f.start(b)
			n := scaled(b, f.messages)
			products := map[string]product{"fairlead": newNodeProduct(b, 1), "camel": &camelProduct{}}
			for b.Loop() {
				for name, p := range products {
					t := surviveKills(b, p, newFlow(n), n)
					for unit, count := range map[string]int{"messages": n, "lost": n - t.distinct, "duplicated": t.duplicated, "incomplete": t.incomplete} {
						b.ReportMetric(float64(count), metricPrefix(name)+unit)
					}
				}
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}

func surviveKills(b *testing.B, p product, f flow, n int) tally {
	p.start(b, f)
	for i := range kills {
		next := max(f.count()+1, (i+1)*n/(kills+2))
		if !awaitArrivals(b, f, next) {
			b.Fatalf("nothing arrives after %d kills", i)
		}
		p.crash(b)
	}
	// Each duplicate adds to the count that the last message brings.
	for want := n; awaitArrivals(b, f, want); {
		t := tallyOf(f.contents())
		if t.distinct == n {
			break
		}
		want = n + t.duplicated + t.incomplete
	}
	p.finish(b, f, n)
	return tallyOf(f.contents())
}

// awaitArrivals waits for as long as messages keep arriving.
func awaitArrivals(b *testing.B, f flow, want int) bool {
	for before := -1; before < f.count(); {
		before = f.count()
		if await.Every(b.Context(), 20*time.Millisecond, quietLimit, func() bool { return f.count() >= want }) {
			return true
		}
	}
	return false
}

// numbered returns lines of text that end with the message's number, so that a truncated copy has none.
func numbered(i, size int) []byte {
	var text []byte
	for k := i; len(text) < size; k++ {
		for line := range slices.Chunk(kafkaOrders[k%len(kafkaOrders)], 76) {
			text = append(append(text, line...), "\r\n"...)
		}
	}
	return fmt.Appendf(text[:size-16], "<end %08d>\r\n", i)
}

var lastLine = regexp.MustCompile(`<end \d+>`)

type tally struct{ distinct, duplicated, incomplete int }

func tallyOf(contents []string) (t tally) {
	seen := map[string]bool{}
	for _, content := range contents {
		switch number := lastLine.FindString(content); {
		case number == "":
			t.incomplete++
		case seen[number]:
			t.duplicated++
		default:
			seen[number] = true
			t.distinct++
		}
	}
	return t
}

// product runs one flow at a time.
type product interface {
	start(*testing.B, flow)
	// roots returns the processes from which all its others descend.
	roots(*testing.B) []int
	// crash kills all its processes, and starts them again.
	crash(*testing.B)
	// finish leaves the machine idle for the next round.
	finish(b *testing.B, f flow, messages int)
}

type nodeProduct struct {
	cluster                  *testcluster.Cluster
	locations, ports, routes []string
}

func newNodeProduct(b *testing.B, nodes int, options ...testcluster.Option) *nodeProduct {
	return &nodeProduct{cluster: testcluster.Start(b, nodes, append(options, testcluster.Failover)...)}
}

// start keeps the endpoints of earlier rounds, which may still be settling their last messages.
func (p *nodeProduct) start(b *testing.B, f flow) {
	round := len(p.locations)
	to := fmt.Sprintf(", to: [out%d]", round)
	if f.other != "" {
		const route = `{when: 'location == "in%d" && context["queue.header.Kafka-Key"].matches("[%s]$")', to: [%s%[1]d]}`
		to = ""
		p.ports = append(p.ports, fmt.Sprintf("other%d: {%s}", round, f.other))
		p.routes = append(p.routes, fmt.Sprintf(route, round, "13579", "out"), fmt.Sprintf(route, round, "02468", "other"))
	}
	p.locations = append(p.locations, fmt.Sprintf("in%d: {%s%s}", round, f.receive, to))
	p.ports = append(p.ports, fmt.Sprintf("out%d: {%s}", round, f.send))
	file := fmt.Sprintf("receive_locations: {%s}\nsend_ports: {%s}\nroutes: [%s]\n",
		strings.Join(p.locations, ", "), strings.Join(p.ports, ", "), strings.Join(p.routes, ", "))
	mustSucceed(b, p.cluster.Deploy(b.Context(), "camel.yaml", file))
}

func (p *nodeProduct) roots(*testing.B) (pids []int) {
	for _, node := range p.cluster.Nodes {
		pids = append(pids, node.PID())
	}
	return pids
}

func (p *nodeProduct) crash(b *testing.B) {
	mustSucceed(b, p.cluster.Nodes[0].Kill())
	mustSucceed(b, p.cluster.Nodes[0].Start())
}

func (p *nodeProduct) finish(b *testing.B, f flow, messages int) {
	awaitArrivals(b, f, messages)
	if t := tallyOf(f.contents()); t.distinct != messages || t.incomplete > 0 {
		b.Fatalf("Fairlead delivered %+v of %d messages", t, messages)
	}
}

type camelProduct struct {
	tuned  bool
	server *testserver.Server
}

func (p *camelProduct) start(b *testing.B, f flow) {
	settings := f.camel
	if p.tuned {
		settings = slices.Concat(f.camel, f.tuned) // the last value wins
	}
	p.server = testserver.Start(b, "camel", settings...)
	log := filepath.Join(p.server.Dir, "log")
	b.Cleanup(func() {
		if text, err := os.ReadFile(log); err == nil && b.Failed() {
			b.Logf("Camel's log:\n%.4000s", text)
		}
	})
}

func (p *camelProduct) roots(b *testing.B) []int {
	pid, err := strconv.Atoi(p.server.Info["pid"])
	mustSucceed(b, err)
	return []int{pid}
}

func (p *camelProduct) crash(b *testing.B) {
	p.server.Kill(b)
	p.server.Restart(b)
}

func (p *camelProduct) finish(b *testing.B, f flow, _ int) {
	p.server.Kill(b)
	if tallyOf(f.contents()).distinct == 0 {
		b.Fatal("Camel delivered no complete message")
	}
}
