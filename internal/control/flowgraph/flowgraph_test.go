package flowgraph

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// inputOf returns a deployment with the status of a healthy cluster.
func inputOf(d config.Deployment) Input {
	s := &apitypes.Status{Cluster: apitypes.ClusterStatus{Quorum: true}}
	for _, name := range slices.Sorted(maps.Keys(d.ReceiveLocations)) {
		s.ReceiveLocations = append(s.ReceiveLocations, apitypes.LocationStatus{Name: name, Host: d.ReceiveLocations[name].Host, Adapter: "file", State: "idle"})
	}
	for _, name := range slices.Sorted(maps.Keys(d.SendPorts)) {
		s.SendPorts = append(s.SendPorts, apitypes.PortStatus{Name: name, Host: d.SendPorts[name].Host, Adapter: "file", State: "ready", Sent: 1})
	}
	return Input{Deployment: &d, Status: s}
}

// sample has a flow through a queue, and a routed one whose port is down.
func sample() *Graph {
	in := inputOf(config.Deployment{
		ReceiveLocations: map[string]config.ReceiveLocation{"in": {Host: "a", To: []string{"enqueue", "archive"}}, "dequeue": {Host: "b", To: []string{"erp"}}, "pay": {Host: "b"}},
		SendPorts:        map[string]config.SendPort{"enqueue": {Host: "a"}, "archive": {Host: "a"}, "erp": {Host: "b"}, "bank": {Host: "b", Backup: "spare"}, "spare": {Host: "b"}},
		Routes:           []config.Route{{Name: "sepa", When: `location == "pay"`, To: []string{"bank"}}},
	})
	in.Queues = []apitypes.QueueUse{{Name: "q", Ports: []string{"enqueue"}, Locations: []string{"dequeue"}}}
	in.Status.Nodes = []apitypes.NodeStatus{{QueueServer: &apitypes.QueueServer{Queues: []apitypes.Queue{{Name: "q", Waiting: 3}}}}}
	in.Status.SendPorts[1].Down, in.Status.SendPorts[1].Waiting = true, 7
	in.Traffic = &apitypes.TrafficSummary{Links: []apitypes.TrafficLink{{Location: "in", Port: "enqueue", PerMinute: 600}, {Location: "pay", Port: "bank", PerMinute: 2}}}
	return Build(in)
}

func edgesOf(g *Graph) string {
	var all []string
	for _, e := range g.Edges {
		all = append(all, strings.TrimSpace(fmt.Sprintf("%s>%s %s", e.From.Title, e.To.Title, strings.Join(e.labels(), " "))))
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

func TestEdgesAndFilters(t *testing.T) {
	const payments = "bank>spare backup, pay>sepa 2/min, sepa>bank 2/min 7 waiting"
	for want, g := range map[string]*Graph{
		"bank>spare backup, dequeue>erp, enqueue>q, in>archive, in>enqueue 10/s, pay>sepa 2/min, q>dequeue 3 waiting, sepa>bank 2/min 7 waiting": sample(),
		payments: sample().Select(Filter{Trouble: true}),
		"dequeue>erp, enqueue>q, in>enqueue 10/s, q>dequeue 3 waiting": sample().Select(Filter{Focus: "queue/q"}),
		"in>archive": sample().Select(Filter{Host: "a", Text: "ARCH"}),
		"a>a 10/s, a>b queue 3 waiting, b>b, b>routes 2/min, routes>b 2/min 7 waiting": sample().ByHost(),
	} {
		if got := edgesOf(g); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestFlowInTroubleComesFirst(t *testing.T) {
	if flows := sample().Flows(); len(flows) != 2 || flows[0].Health.Text != "unreachable" {
		t.Errorf("%d flows, the first %+v", len(flows), flows[0].Health)
	}
}

// random returns a deployment with routes, backup ports and queues that may form cycles.
func random(seed uint64, size int) Input {
	r := rand.New(rand.NewPCG(seed, 0))
	pick := func(kind string) string { return fmt.Sprint(kind, r.IntN(size)) }
	d := config.Deployment{ReceiveLocations: map[string]config.ReceiveLocation{}, SendPorts: map[string]config.SendPort{}}
	var queues []apitypes.QueueUse
	for i := range size {
		d.ReceiveLocations[fmt.Sprint("l", i)] = config.ReceiveLocation{Host: fmt.Sprint("h", i%7), To: []string{pick("p"), pick("p")}[:r.IntN(3)]}
		d.SendPorts[fmt.Sprint("p", i)] = config.SendPort{Host: fmt.Sprint("h", i%5), Backup: []string{"", "", fmt.Sprint("p", i+1)}[r.IntN(3)]}
		if i%4 == 0 {
			d.Routes = append(d.Routes, config.Route{To: []string{pick("p")}})
			queues = append(queues, apitypes.QueueUse{Name: fmt.Sprint("q", i), Ports: []string{pick("p")}, Locations: []string{pick("l")}})
		}
	}
	in := inputOf(d)
	in.Queues = queues
	return in
}

func TestBoxesNeverOverlap(t *testing.T) {
	for seed := range uint64(60) {
		g := Build(random(seed, 1+int(seed)))
		for _, f := range slices.Concat(g.Flows(), g.ByHost().Flows()) {
			for i, a := range f.boxes {
				if a.x < 0 || a.y-a.h/2 < 0 || a.x+a.w > f.Width || a.y+a.h/2 > f.Height {
					t.Fatalf("seed %d: %s is outside the picture", seed, a.ID())
				}
				for _, b := range f.boxes[:i] {
					if a.x < b.x+b.w && b.x < a.x+a.w && math.Abs(a.y-b.y) < (a.h+b.h)/2 {
						t.Fatalf("seed %d: %s covers %s", seed, a.ID(), b.ID())
					}
				}
			}
			for _, p := range f.paths {
				if x1, _, x2, _ := p.ends(0); x1 >= x2 {
					t.Fatalf("seed %d: the edge from %s to %s has no room", seed, p.From.ID(), p.To.ID())
				}
			}
		}
		if image := SVG(g.Flows()); strings.Contains(image, "%!") || image != SVG(Build(random(seed, 1+int(seed))).Flows()) {
			t.Fatalf("seed %d: the picture is malformed, or differs from one time to the next:\n%s", seed, image)
		}
	}
}

func TestEdgesGrowLinearlyWithLocationsAndRoutes(t *testing.T) {
	if g := Build(random(1, 1000)); len(g.Edges) > 2*len(g.Nodes) {
		t.Errorf("%d edges for %d nodes", len(g.Edges), len(g.Nodes))
	}
}

func TestTextStaysText(t *testing.T) {
	const name = "\"]) --> x\nclick n0 `<script>\x01&"
	g := Build(inputOf(config.Deployment{Routes: []config.Route{{Name: name, When: name}}}))
	found := false
	for d := xml.NewDecoder(strings.NewReader(SVG(g.Flows()))); ; {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		text, _ := token.(xml.CharData)
		found = found || strings.Contains(string(text), "<script>")
	}
	mermaid := g.Mermaid()
	if !found || strings.Count(mermaid, "\n") != 2 || strings.Count(mermaid, `"`) != 2 || strings.Contains(mermaid, "<script") {
		t.Errorf("text in the SVG: %v; Mermaid:\n%s", found, mermaid)
	}
}

func TestMermaid(t *testing.T) {
	const want = `flowchart LR
    n0["pay<br>file location<br>healthy"]
    n1["bank<br>file port<br>unreachable"]:::critical
    n2["spare<br>file port<br>healthy"]
    n3(["sepa<br>location == #34;pay#34;"])
    n1 -.->|"backup"| n2
    n3 -->|"2/min<br>7 waiting"| n1
    n0 -->|"2/min"| n3
    classDef critical fill:#fef0ef,stroke:#dc4b42,color:#b3261e
`
	if got := sample().Select(Filter{Focus: "port/bank"}).Mermaid(); got != want {
		t.Errorf("got\n%s", got)
	}
}
