package web

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func TestWaitingMessageIsExplained(t *testing.T) {
	down := apitypes.Wait{Port: "erp", Cause: apitypes.WaitDown, Reason: hostile}
	busy := apitypes.Wait{Port: "erp", Cause: apitypes.WaitBusy}
	for _, test := range []struct {
		wait       apitypes.Wait
		path, want string
	}{
		{down, "/messages", `"badge warning">in flight</span><small class="warning">Waiting for erp, down<`},
		{down, "/messages/m1", `"banner warning">Waiting for erp, down. Last error: &lt;script&gt;`},
		{busy, "/messages", `"badge off">in flight</span><small>Waiting for erp, behind other messages<`},
		{busy, "/messages/m1", `"banner ok">Waiting for erp, behind other messages.`},
	} {
		n := &node{message: &api.Message{ID: "m1", State: api.MessageInFlight, Waits: []apitypes.Wait{test.wait}}}
		if body := get(t, n, test.path).Body.String(); !strings.Contains(body, test.want) {
			t.Errorf("%s: want %s, got:\n%s", test.path, test.want, body)
		}
	}
}
