package queues

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// twoQueues has steady traffic through the queue orders, and a backlog that is read only at the end.
// Names at the destination are unique, so that a duplicate in a queue becomes a second file.
const twoQueues = `
hosts: {edi: {clustered: true}}
receive_locations:
  in: {host: edi, adapter: file, endpoint: {directory: DIR/in, stable_for: 0s}, schedule: {every: 200ms}, keep: cluster, to: [orders]}
  once: {host: edi, adapter: file, endpoint: {directory: DIR/once, stable_for: 0s}, schedule: {every: 200ms}, keep: cluster, to: [backlog]}
  from-orders: {host: edi, adapter: queue, endpoint: {broker: "embedded:", queue: orders}, to: [out]}
  from-backlog: {host: edi, adapter: queue, endpoint: {broker: "embedded:", queue: backlog}, to: [out], enabled: %t}
send_ports:
  orders: {host: edi, adapter: queue, endpoint: {broker: "embedded:", queue: orders}, retry: {attempts: 100, interval: 1s}}
  backlog: {host: edi, adapter: queue, endpoint: {broker: "embedded:", queue: backlog}, retry: {attempts: 100, interval: 1s}}
  out: {host: edi, adapter: file, endpoint: {directory: DIR/out, name: "{{fairlead.id}}"}}
`

func TestReplacingEachNodeDeliversOnce(t *testing.T) {
	t.Parallel()
	s := newSite(t, testcluster.Start(t, 3, testcluster.Adapters(t, "file", "queue"), testcluster.Failover, testcluster.Witness, testcluster.QueueServers), "in", "once", "out")
	s.awaitRedundancy()
	s.deploy(fmt.Sprintf(twoQueues, false))
	stopTraffic := s.startTraffic()
	sent := []string{"backlog from before the first loss"}
	s.write("once/first", sent[0])
	s.prints("queue show backlog", "waiting 1 ")
	s.awaitRedundancy("orders", "backlog", queueserver.ContentStream)

	for i, victim := range s.Nodes {
		// This message exists only as kept content when the node dies.
		content := "kept-without-" + victim.Name
		sent = append(sent, content)
		s.run("port stop backlog")
		s.write("once/"+content, content)
		await.Success(s.t, testcluster.Timeout, func() error { return s.findKept(content) })
		if err := os.Remove(filepath.Join(s.Dir, "once", content)); err != nil {
			t.Fatal(err)
		}

		s.via = s.Nodes[(i+1)%2] // a member that stays
		killed := time.Now()
		if err := victim.Kill(); err != nil {
			t.Fatal(err)
		}
		if err := victim.Replace(s.via); err != nil {
			t.Fatal(err)
		}
		s.run("port start backlog")
		s.prints("queue show backlog", fmt.Sprintf("waiting %d ", len(sent)))
		s.awaitRedundancy("orders", "backlog", queueserver.ContentStream)
		delivered := len(s.contents("out"))
		t.Logf("%s is replaced after %v; %d messages have arrived", victim.Name, time.Since(killed).Round(time.Second), delivered)
		await.Success(s.t, testcluster.Timeout, func() error {
			if len(s.contents("out")) == delivered {
				return errors.New("the traffic has not resumed")
			}
			return nil
		})
	}

	sent = append(sent, stopTraffic()...)
	s.deploy(fmt.Sprintf(twoQueues, true))
	await.Success(s.t, testcluster.Timeout, func() error {
		if left := len(s.contents("in")); left > 0 {
			return fmt.Errorf("%d files are still at the source", left)
		}
		return nil
	})
	s.prints("queue show orders", "waiting 0 ")
	s.prints("queue show backlog", "waiting 0 ")
	var in []cluster.Item
	var out []string
	for _, content := range sent {
		in = append(in, cluster.Item{Name: content, Content: []byte(content)})
	}
	for _, content := range s.contents("out") {
		out = append(out, cluster.Hash([]byte(content)))
	}
	if verdict := cluster.Judge(in, out); !verdict.OK() {
		t.Errorf("%v: %q", verdict, verdict.Problems)
	}
}

// startTraffic writes five files a second until stop, which returns their contents.
func (s *site) startTraffic() (stop func() []string) {
	ctx, cancel := context.WithCancel(s.t.Context())
	var sent []string
	var writer sync.WaitGroup
	writer.Go(func() {
		for tick := time.Tick(200 * time.Millisecond); ctx.Err() == nil; <-tick {
			name := fmt.Sprintf("order-%d", len(sent))
			s.write("in/"+name, name)
			sent = append(sent, name)
		}
	})
	s.t.Cleanup(writer.Wait)
	return func() []string {
		cancel()
		writer.Wait()
		return sent
	}
}

// findKept returns nil if the queue servers keep a file with this name.
func (s *site) findKept(name string) error {
	ctx, cancel := context.WithTimeout(s.t.Context(), 5*time.Second)
	defer cancel()
	var access protocol.QueueAccess
	data, err := os.ReadFile(filepath.Join(s.via.Dir, "data", "queue", "access.json"))
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, &access); err != nil {
		return err
	}
	conn, err := nats.Connect("nats://"+access.Address, nats.UserInfo(access.User, access.Password))
	if err != nil {
		return err
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return err
	}
	stream, err := js.Stream(ctx, queueserver.ContentStream)
	for next := uint64(1); err == nil; {
		var m *jetstream.RawStreamMsg
		if m, err = stream.GetMsg(ctx, next, jetstream.WithGetMsgSubject(queueserver.ContentItems)); err == nil {
			if bytes.Contains(m.Data, []byte(name)) {
				return nil
			}
			next = m.Sequence + 1
		}
	}
	return fmt.Errorf("%q is not kept: %w", name, err)
}
