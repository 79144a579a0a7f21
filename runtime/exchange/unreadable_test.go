package exchange

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/intake"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestItemIsLateAfterThreeRefusedReads(t *testing.T) {
	for kind, alerts := range map[adapterpb.Error_Kind]bool{
		adapterpb.Error_RETRYABLE: true, adapterpb.Error_DISCONNECTED: true, adapterpb.Error_BUSY: false,
	} {
		race.Synctest(t, func(t *testing.T) {
			w := newWorld(t, "x")
			w.readFail = func(string) *adapterpb.Error { return &adapterpb.Error{Kind: kind, Text: "access denied"} }
			e, s := w.owner(map[string]PortPolicy{"out": retrying(3)})
			defer e.Close()
			poll := func(wantLate bool) {
				t.Helper()
				s.list()
				time.Sleep(10 * time.Second)
				left := ask(e.receivers.get("in").intake, (*intake.Machine).Status).Left
				if len(left) != 1 || left[0].Late != wantLate {
					t.Errorf("%v: got %+v, want one group with late %t", kind, left, wantLate)
				}
			}
			poll(false)
			poll(false)
			poll(alerts)
			w.setDown("out")
			w.mu.Lock()
			w.readFail = nil
			w.mu.Unlock()
			poll(false)
		})
	}
}
