package many

import (
	"testing"
	"time"
)

// BenchmarkColdStart measures the time from starting a node after a power failure until its 100
// hosts are active.
func BenchmarkColdStart(b *testing.B) {
	w := newWorld(b, 1, 100)
	w.deploy(b, 2*time.Second)
	w.awaitActive(b, "deployed", recoveryTimeout)
	var took time.Duration
	for b.Loop() {
		if err := w.Nodes[0].Kill(); err != nil {
			b.Fatal(err)
		}
		began := time.Now()
		if err := w.Nodes[0].Start(); err != nil {
			b.Fatal(err)
		}
		w.awaitActive(b, "cold start", recoveryTimeout)
		took += time.Since(began)
	}
	b.ReportMetric(took.Seconds()/float64(b.N), "s/start")
	b.ReportMetric(float64(w.leasesLost(b)), "leases-lost")
}

// BenchmarkDeath measures the time from losing one of three nodes, which owned 50 of 150 hosts,
// until all hosts are active again.
func BenchmarkDeath(b *testing.B) {
	w := newWorld(b, 3, 150)
	w.deploy(b, 2*time.Second)
	w.awaitActive(b, "deployed", recoveryTimeout)
	var took time.Duration
	for b.Loop() {
		began := time.Now()
		if err := w.Nodes[0].Kill(); err != nil {
			b.Fatal(err)
		}
		w.awaitActive(b, "death of a node", recoveryTimeout)
		took += time.Since(began)
		if err := w.Nodes[0].Start(); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(took.Seconds()/float64(b.N), "s/death")
	b.ReportMetric(float64(w.leasesLost(b)), "leases-lost")
}
