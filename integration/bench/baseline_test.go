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

	"github.com/fairlead-io/fairlead/internal/testkit/delayproxy"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

// paired alternates rounds between the two builds and reports the median rates and their ratio.
func paired(b *testing.B, count int, ours, other func() time.Duration) {
	b.Helper()
	const rounds = 7
	ways, took := []func() time.Duration{ours, other}, [2][]time.Duration{}
	for b.Loop() {
		for round := range 2 * rounds {
			way := (round + round/2) % 2
			prepareMachine(b, 0)
			took[way] = append(took[way], ways[way]())
		}
	}
	rate := func(all []time.Duration) float64 {
		slices.Sort(all)
		return float64(count) / all[len(all)/2].Seconds()
	}
	b.ReportMetric(rate(took[0]), "msgs/s")
	b.ReportMetric(rate(took[1]), "baseline-msgs/s")
	b.ReportMetric(rate(took[0])/rate(took[1]), "ratio-to-baseline")
	b.ReportMetric(0, "ns/op")
}

const smallFiles = 2000

// farFiles is the size of a round whose destination is partnerRTT away.
const farFiles = 300

var addressProperty = regexp.MustCompile(`127\.0\.0\.1:\d+`)

// smallFileRound starts a node, and returns a function that has it move files of 10 KiB. from is
// file or ftp. A far destination gets the default number of messages in flight, because that decides its rate.
func smallFileRound(b *testing.B, from, to string, far bool, options ...testcluster.Option) func() time.Duration {
	b.Helper()
	source, in := testserver.ServeFolders(b, from)("drop")
	destination, out := testserver.ServeFolders(b, to)("drop")
	count, inFlight := smallFiles, ", max_in_flight: 64"
	if far {
		count, inFlight = farFiles, ""
		address := addressProperty.FindString(destination)
		destination = strings.Replace(destination, address, delayproxy.Start(b, delayproxy.Config{Target: address, RTT: partnerRTT}).Address, 1)
	}
	c := testcluster.Start(b, 1, options...)
	c.MustDeploy(b, fmt.Sprintf(`
hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, adapter: %s, endpoint: {%s, stable_for: 0s}, schedule: {every: %s}%s, to: [out]}
send_ports:
  out: {host: h, adapter: %s, endpoint: {%s}%s}
`, from, source, manualPolling, inFlight, to, destination, inFlight), "h")
	files, content := 0, make([]byte, 10<<10)
	return func() time.Duration {
		for range count {
			files++
			if err := os.WriteFile(filepath.Join(in, strconv.Itoa(files)), content, 0o644); err != nil {
				b.Fatal(err)
			}
		}
		prepareMachine(b, 0)
		began := time.Now()
		if err := poll(c, "in")(b.Context()); err != nil {
			b.Fatal(err)
		}
		testcluster.AwaitEmpty(b, in, 3*time.Minute)
		took := time.Since(began)
		if arrived, _ := filepath.Glob(filepath.Join(out, "[^.]*")); len(arrived) != files {
			b.Fatalf("%d of %d files have arrived", len(arrived), files)
		}
		return took
	}
}

func BenchmarkAgainstBaseline(b *testing.B) {
	for _, way := range [][2]string{{"ftp", "file"}, {"file", "file"}, {"file", "ftp"}, {"file", "sftp"}, {"file", "smb"}} {
		b.Run(way[0]+"-to-"+way[1], func(b *testing.B) {
			other := smallFileRound(b, way[0], way[1], false, testcluster.Baseline(b))
			paired(b, smallFiles, smallFileRound(b, way[0], way[1], false), other)
		})
	}
	for _, to := range []string{"sftp", "smb"} {
		b.Run("file-to-"+to+"-40ms", func(b *testing.B) {
			other := smallFileRound(b, "file", to, true, testcluster.Baseline(b))
			paired(b, farFiles, smallFileRound(b, "file", to, true), other)
		})
	}
	for _, delivery := range []string{"exactly-once", "at-least-once"} {
		b.Run("queue-to-queue-"+delivery, func(b *testing.B) {
			other, ours := newQueueBench(b, 1, delivery, testcluster.Baseline(b)), newQueueBench(b, 1, delivery)
			paired(b, queueRound(b), func() time.Duration { return ours.ours(b) }, func() time.Duration { return other.ours(b) })
		})
	}
}
