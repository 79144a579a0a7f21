package bench

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// A product gets its messages in passes, until a pass is no faster than the best one before. A JVM
// can stall on its way to full speed, so it gets at least minPasses, unless they take minTime.
const (
	minPasses, maxPasses = 5, 12
	minTime              = 30 * time.Second
	noticeablyFaster     = 1.05
	// settleTime is how long nothing may arrive before the next pass begins.
	settleTime = 500 * time.Millisecond
	// threeNodes ends the name of a flow that runs on a cluster.
	threeNodes = "-3-nodes"
)

// BenchmarkCamel reports each product's best pass, from the first input to the last arrival.
func BenchmarkCamel(b *testing.B) {
	for _, f := range []struct {
		name     string
		messages int // in a pass
		start    func(*testing.B) flowMaker
	}{
		{"folder", 6000, folderToFolder},
		{"ftp", 2000, folderToFTP},
		{"sftp", 2000, sftpToFolder(0)},
		{"sftp-40ms", 60, sftpToFolder(partnerRTT)},
		{"imap", 2000, mailToFolder("imap", 0)},
		{"imap-40ms", 200, mailToFolder("imap", partnerRTT)},
		{"pop3", 2000, mailToFolder("pop3", 0)},
		{"pop3-40ms", 200, mailToFolder("pop3", partnerRTT)},
		{"kafka", 40000, kafkaToKafka},
		{"postgres", 15000, kafkaToPostgres("")},
		{"postgres-shared", 20000, kafkaToPostgres("share_transactions: true, ")},
		{"mapped", 40000, kafkaMapped},
		{"mapped" + threeNodes, 40000, kafkaMapped},
		{"mapped-bulk", 50000, kafkaMappedInBulk},
		{"csv", 50000, csvMapped},
		{"csv-bulk", 100000, csvMappedInBulk},
		{"routes", 40000, kafkaRouted},
	} {
		b.Run(f.name, func(b *testing.B) {
			newFlow := f.start(b)
			n := scaled(b, f.messages)
			enter := func(name string, p product) contender {
				return contender{name, func() float64 {
					rate, used := bestPass(b, p, newFlow(0), n)
					b.ReportMetric(float64(used.cpu.Microseconds())/float64(n), metricPrefix(name)+"µs")
					b.ReportMetric(used.mib, metricPrefix(name)+"MiB")
					return rate
				}}
			}
			nodes := 1
			if strings.HasSuffix(f.name, threeNodes) {
				nodes = 3
			}
			all := []contender{enter("fairlead", newNodeProduct(b, nodes)), enter("camel", &camelProduct{tuned: true})}
			if os.Getenv("FAIRLEAD_BASELINE") != "" {
				all = append(all, enter("baseline", newNodeProduct(b, nodes, testcluster.Baseline(b))))
			}
			compareRates(b, costs{}, "msgs/s", 1, all)
		})
	}
}

func bestPass(b *testing.B, p product, f flow, n int) (best float64, used usage) {
	p.start(b, f)
	began, passes := time.Now(), 0
	for steady := false; !steady && passes < maxPasses; passes++ {
		release := f.feed(passes*n, (passes+1)*n)
		prepareMachine(b, 0)
		want := settledCount(b, f) + n
		var rate float64
		spent := usageOfAll(b, p.roots(b), func() {
			start := time.Now()
			release()
			if !awaitArrivals(b, f, want) {
				b.Fatalf("pass %d: %d messages are missing", passes+1, want-f.count())
			}
			rate = float64(n) / time.Since(start).Seconds()
		})
		b.Logf("%T, pass %d: %.0f per second", p, passes+1, rate)
		isWarm := passes+1 >= minPasses || time.Since(began) >= minTime
		steady = isWarm && rate < best*noticeablyFaster
		if rate > best {
			best, used = rate, spent
		}
	}
	settledCount(b, f)
	p.finish(b, f, passes*n)
	return best, used
}

// settledCount waits for the end of a pass. A Kafka topic's count includes the ends of transactions, so
// it reaches its target slightly early.
func settledCount(b *testing.B, f flow) int {
	count := -1
	await.Every(b.Context(), settleTime, toolLimit, func() bool {
		before := count
		count = f.count()
		return count == before
	})
	return count
}

func usageOfAll(b *testing.B, roots []int, f func()) (rest usage) {
	if len(roots) == 0 {
		f()
		return usage{}
	}
	first := usageDuring(b, roots[0], func() { rest = usageOfAll(b, roots[1:], f) })
	return usage{cpu: first.cpu + rest.cpu, mib: first.mib + rest.mib}
}
