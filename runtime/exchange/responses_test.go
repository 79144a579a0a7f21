package exchange

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// An owner is cut off at every step in turn, and the response's port cannot be probed.
func TestResponseIsAPossibleDuplicateOnlyIfItMayHaveBeenSent(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ atLeastOnce, uploaded, recovered bool }{
		"exactly once":       {},
		"at least once":      {atLeastOnce: true},
		"from a node's disk": {uploaded: true},
		"after a recovery":   {recovered: true},
	} {
		for cutAt, cut := 1, true; cut; cutAt++ {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "one")
				w.servers = newQueueServers(w)
				w.servers.uploaded = c.uploaded
				w.probe = func(string, *Message) adapterpb.Arrival { return adapterpb.Arrival_ARRIVAL_UNKNOWN }
				w.respond()
				w.location = func(l *Location) {
					l.Ports, l.AtLeastOnce, l.CompleteLedger = []string{"out"}, c.atLeastOnce, !c.recovered
				}
				w.settleAfter("call")
				ports := map[string]PortPolicy{"out": {ResponseTo: []string{"next"}}, "next": {}}
				stored, intended := false, false
				cut = w.term(cutAt, ports)
				for _, item := range w.servers.Items("in") {
					if key := item.Item.GetKey(); items.IsResend(key, item.Message) {
						stored, intended = true, w.fate(key) != pb.Fate_UNKNOWN
					}
				}
				w.node = "node-b"
				w.term(0, ports)
				notices, arrivals := w.events("possible-duplicate"), len(w.arrivals("next"))
				switch doubtful := c.uploaded || c.recovered; {
				case arrivals == 0, arrivals > 1 && notices == 0 && (stored || !c.atLeastOnce):
					t.Errorf("%s, cut at %d: %d arrivals and %d notices", name, cutAt, arrivals, notices)
				case stored && !intended && doubtful != (notices > 0):
					t.Errorf("%s, cut at %d: %d notices for a response without an intent", name, cutAt, notices)
				}
			})
		}
	}
}

func TestResponseThatCannotFitIsReportedAsLost(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.servers = newQueueServers(w)
		w.response = func(*Message) *adapterpb.Response {
			return &adapterpb.Response{Spooled: &adapterpb.Part{Size: 4 << 20, Content: &adapterpb.Part_Spooled{Spooled: "unread"}}}
		}
		w.location = func(l *Location) { l.Ports = []string{"out"} }
		w.settleAfter("call")
		e, s := w.owner(map[string]PortPolicy{"out": {ResponseTo: []string{"next"}}, "next": {}})
		defer e.Close()
		defer s.end()
		s.list()
		for want := range 2 {
			time.Sleep(10 * time.Minute)
			synctest.Wait()
			if lost, sent := w.events("response-lost"), len(w.arrivals("out")); lost != want || sent != 1 {
				t.Errorf("got %d notices and %d sends, want %d and 1", lost, sent, want)
			}
		}
	})
}
