package operations

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// BenchmarkBackup backs up a queue of 1 KiB messages while files pass through three other queues
// and a batch. Ten times the messages should take at most twelve times as long, in the same memory.
// copy-s and node-MiB exclude the fixed cost of deriving the key from the passphrase.
func BenchmarkBackup(b *testing.B) {
	for _, count := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			m := newQueueMachine(b)
			m.startThroughQueues()
			m.fillQueue("backlog", count)
			client, err := api.Dial("unix:" + m.Socket())
			m.noError(err)
			defer client.Close()
			stop := m.folder("in").feed(200 * time.Millisecond)
			defer stop()
			meter := &backupMeter{pid: m.nodePID()}
			var copying time.Duration
			for b.Loop() {
				meter.bytes = 0
				report, err := client.CreateBackup(b.Context(), api.BackupRequest{Passphrase: "correct horse"}, meter)
				m.noError(err)
				if len(report.Warnings) > 0 || meter.bytes < count<<10 {
					b.Fatalf("got %d bytes and %+v", meter.bytes, report)
				}
				copying += time.Since(meter.firstByte)
			}
			b.ReportMetric(copying.Seconds()/float64(b.N), "copy-s")
			b.ReportMetric(float64(meter.peakPages*os.Getpagesize())/(1<<20), "node-MiB")
		})
	}
}

// backupMeter discards a backup, and samples the node's resident memory.
type backupMeter struct {
	pid, bytes, peakPages int
	firstByte             time.Time
}

func (m *backupMeter) Write(data []byte) (int, error) {
	if m.bytes == 0 {
		m.firstByte = time.Now()
	}
	m.bytes += len(data)
	statm, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", m.pid))
	if err != nil {
		return 0, err
	}
	var size, resident int
	_, err = fmt.Sscan(string(statm), &size, &resident)
	m.peakPages = max(m.peakPages, resident)
	return len(data), err
}

// nodePID returns the process that serves the API, which is a child of the guardian.
func (m *machine) nodePID() int {
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: m.Socket()})
	m.noError(err)
	defer conn.Close()
	file, err := conn.File()
	m.noError(err)
	defer file.Close()
	peer, err := syscall.GetsockoptUcred(int(file.Fd()), syscall.SOL_SOCKET, syscall.SO_PEERCRED)
	m.noError(err)
	return int(peer.Pid)
}

func (m *machine) fillQueue(name string, count int) {
	data, err := os.ReadFile(filepath.Join(m.Dir, "data", "queue", "access.json"))
	m.noError(err)
	var access protocol.QueueAccess
	m.noError(json.Unmarshal(data, &access))
	conn, err := nats.Connect("nats://"+access.Address, nats.UserInfo(access.User, access.Password))
	m.noError(err)
	defer conn.Close()
	js, err := jetstream.New(conn, jetstream.WithPublishAsyncTimeout(time.Minute))
	m.noError(err)
	_, err = queuestore.Ensure(m.t.Context(), js, name, 1)
	m.noError(err)
	for range count {
		_, err := js.PublishAsync(queuestore.SubjectPrefix+name, make([]byte, 1<<10), jetstream.WithStallWait(time.Minute))
		m.noError(err)
	}
	<-js.PublishAsyncComplete()
}
