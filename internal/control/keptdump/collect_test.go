package keptdump

import (
	"bufio"
	"bytes"
	"errors"
	"log/slog"
	"maps"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/control/keptdump/keptdumppb"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// response is the key of a response to the item call.
const response = "fairlead-response:1:call"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// node is a store whose items have the record "in", and their key as message ID.
type node struct {
	*kept.Store
	t   *testing.T
	dir string
}

func newNode(t *testing.T) node {
	dir := t.TempDir()
	store, err := kept.Open(dir, 1<<30, slog.New(slog.DiscardHandler))
	must(t, err)
	return node{store, t, dir}
}

func (n node) put(key, text string, known bool) {
	part := &adapterpb.Part{Size: int64(len(text)), Content: &adapterpb.Part_Inline{Inline: []byte(text)}}
	c := kept.Copy{Record: "in", Message: key, Item: &adapterpb.Item{Key: key}, Content: &adapterpb.Content{Parts: []*adapterpb.Part{part}}}
	c.MayInline = key == response
	must(n.t, n.Put(n.t.Context(), c))
	if known {
		must(n.t, n.Confirm("in", key))
	}
}

// contents returns each item's text, after a question mark if the item is unknown to the ledger.
func (n node) contents() map[string]string {
	all := map[string]string{}
	for _, item := range n.Items("in") {
		_, content, err := n.Find(n.t.Context(), "in", item.Message)
		must(n.t, err)
		if !item.Known {
			all[item.Message] = "?"
		}
		all[item.Message] += string(content.GetParts()[0].GetInline())
	}
	return all
}

// collectorOf returns a collector on node a. Node b responds, and other nodes are down.
func collectorOf(t *testing.T, a, b node) *Collector {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	server := grpc.NewServer(grpc.WaitForHandlers(true))
	keptdumppb.RegisterKeptContentServer(server, Server{Store: b.Store})
	go server.Serve(listener)
	t.Cleanup(server.Stop)
	conn, err := grpc.NewClient(listener.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	return NewCollector("a", a.Store, []string{"a", "b", "down", "idle"}, func(name string) (grpc.ClientConnInterface, error) {
		if name != "b" {
			return nil, errors.New("no route")
		}
		return conn, nil
	})
}

// stateOf returns a ledger with an undelivered message for each key, kept on the given node.
func stateOf(keptOn map[string]string) *pb.State {
	fates := map[string]*pb.Fate{}
	for key, node := range keptOn {
		fates[key] = &pb.Fate{State: pb.Fate_INTENDED, MessageId: key, KeptOn: node}
	}
	return &pb.State{Locations: map[string]*pb.Location{"in": {Fates: fates}}}
}

// backUpAndRestore returns what a new node has after a restore.
func backUpAndRestore(t *testing.T, c *Collector, s *pb.State) (map[string]string, Report) {
	var dump bytes.Buffer
	report, err := c.Write(&dump, s)
	must(t, err)
	c.Release()
	must(t, proto.Unmarshal(dump.Bytes(), &pb.Backup{})) // as an older release reads it
	_, err = Verify(bufio.NewReader(bytes.NewReader(dump.Bytes())))
	must(t, err)
	restored := newNode(t)
	must(t, Restore(bufio.NewReader(&dump), restored.Store))
	return restored.contents(), report
}

func TestDumpHasTheContentOfTheCut(t *testing.T) {
	a, b := newNode(t), newNode(t)
	large := strings.Repeat("x", 200<<10)
	a.put("finished", "stale", true)
	a.put("reused", "first", true)
	a.put("unrecorded", "early", false)
	b.put("delivered later", large, true)
	b.put(response, "answer", true)
	c := collectorOf(t, a, b)
	must(t, c.Cut(t.Context(), func() error {
		b.put("during", "just in time", true)
		return b.Remove(t.Context(), "in", "during")
	}))
	must(t, b.Remove(t.Context(), "in", "delivered later"))
	a.put("reused", "second", true)
	a.put("after", "late", false)

	got, report := backUpAndRestore(t, c, stateOf(map[string]string{"reused": "a", "delivered later": "b", "during": "b", "call": ""}))
	want := map[string]string{"reused": "first", "unrecorded": "?early", "delivered later": large, "during": "just in time", response: "answer"}
	if !maps.Equal(got, want) || len(report.Missing)+len(report.Lost) > 0 {
		t.Errorf("got %.30q and %q, want %.30q", got, report, want)
	}
	if got := a.contents()["reused"]; got != "second" {
		t.Errorf("after the backup, the node has %q, want the second version", got)
	}
	await.Until(t, "the removed items have left the disk", func() bool {
		entries, _ := os.ReadDir(b.dir)
		return len(entries) == 1
	})
}

func TestDumpReportsWhatItLacks(t *testing.T) {
	a, b := newNode(t), newNode(t)
	b.put("damaged", "good", true)
	parts, _ := filepath.Glob(filepath.Join(b.dir, "*", "part-0"))
	must(t, os.WriteFile(parts[0], []byte("evil"), 0o600))
	b.put("intact", "good", true)
	c := collectorOf(t, a, b)
	must(t, c.Cut(t.Context(), func() error { return nil }))
	s := stateOf(map[string]string{"damaged": "b", "intact": "b", "x": "down", "y": "down", "z": "removed", "discarded": "idle"})
	s.Locations["in"].Fates["discarded"].State = pb.Fate_DISCARDED

	got, report := backUpAndRestore(t, c, s)
	if !maps.Equal(got, map[string]string{"intact": "good"}) {
		t.Errorf("got %q, want only the intact item", got)
	}
	if len(report.Missing) != 2 || len(report.Lost) != 1 {
		t.Fatalf("got %q, want content missing from b and down, and lost on removed", report)
	}
	for i, want := range []string{"node b (undelivered messages: 1): message damaged", "node down (undelivered messages: 2): no route"} {
		if !strings.Contains(report.Missing[i], want) {
			t.Errorf("got %q, want %q", report.Missing[i], want)
		}
	}
}

func TestItemsThatOutliveTheirLedgerAreNotTakenAsFinished(t *testing.T) {
	n := newNode(t)
	n.put("before", "1", true)
	backup := n.Items("in")[0].At
	await.Until(t, "the clock advances", func() bool { return time.Now().After(backup) })
	n.put("after", "2", true)
	must(t, n.Unconfirm(backup))
	if got, want := n.contents(), (map[string]string{"before": "1", "after": "?2"}); !maps.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
