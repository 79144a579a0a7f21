package exchange

import (
	"crypto/sha256"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestResendWaitsForTheNodeWithItsContent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const id, content = "copy", "payment"
		w, ports := newWorld(t, "original"), map[string]PortPolicy{"a": retrying(1), "b": retrying(1)}
		runOn := func(node string, do func(*Exchange)) {
			w.node = node
			e, _ := w.owner(ports)
			defer e.Close()
			do(e)
			time.Sleep(10 * time.Minute)
			waitIdle()
		}
		w.noRecall, w.fail = true, func(string, *Message) error { return errBusy }
		runOn("node-a", func(e *Exchange) {
			sum := sha256.Sum256([]byte(content))
			original := &Message{Id: "original", Parts: []*adapterpb.Part{{Size: int64(len(content)), Sha256: sum[:]}}}
			open := func(int) (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(content)), nil }
			if err := e.Resend(t.Context(), Resend{Location: "in", ID: id, Port: "b", Original: original, Open: open}); err != nil {
				t.Fatal(err)
			}
		})

		w.fail = nil
		resume := &pb.OrderItems{Order: pb.OrderItems_RESUME, Items: []*pb.ItemRef{{Location: "in", Key: items.ResendKeyPrefix + id, MessageId: id}}}
		if err := w.apply(&pb.Command{Kind: &pb.Command_OrderItems{OrderItems: resume}}); err != nil {
			t.Fatal(err)
		}
		runOn("node-b", (*Exchange).Refresh)
		fate := w.machine.State().GetLocations()["in"].GetFates()[items.ResendKeyPrefix+id]
		if fate.GetState() != pb.Fate_SUSPENDED || fate.Suspension().Subject != "node-a" {
			t.Fatalf("on another node, the fate is %v; want it suspended until node-a is back", fate)
		}

		runOn("node-a", (*Exchange).Refresh)
		if !slices.Equal(w.arrived["b"], []string{id}) || len(w.arrived["a"]) > 0 || w.content[id] != content {
			t.Errorf("arrived: %v with %v; want the copy once, at port b", w.arrived, w.content)
		}
		if w.settles > 0 || len(w.items) != 1 {
			t.Errorf("the source got %d verdicts and has %v; want it untouched", w.settles, w.items)
		}
	})
}
