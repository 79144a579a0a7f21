package node

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func TestEveryNodeReportsWhyAMessageWaits(t *testing.T) {
	t.Parallel()
	owner, other, waiting := waitForStoppedPort(t, "headers")
	isPaused := func(m *api.Message) bool {
		return slices.ContainsFunc(m.Waits, func(w apitypes.Wait) bool { return w.Port == "out" && w.Cause == apitypes.WaitPaused })
	}
	for name, c := range map[string]*api.Client{"the owner": clientOf(t, owner), "the other node": other} {
		until(t, name+" lists both waits", func() bool {
			list, err := c.Messages(t.Context(), api.MessageFilter{})
			if err != nil || len(list.Messages) != 2 {
				return false
			}
			return isPaused(&list.Messages[0]) && isPaused(&list.Messages[1])
		})
		until(t, name+" shows the wait", func() bool {
			m, err := c.Message(t.Context(), waiting[0].ID)
			return err == nil && isPaused(m)
		})
	}
}

func TestSecretInWaitIsMasked(t *testing.T) {
	const secret = "echoed-by-the-warehouse"
	mask.Secret("${secret:warehouse}", secret)
	m := &api.Message{Waits: []apitypes.Wait{{Reason: "530 " + secret}}}
	maskKey(m)
	if got, want := m.Waits[0].Reason, "530 ${secret:warehouse}"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
