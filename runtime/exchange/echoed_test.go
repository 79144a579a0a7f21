package exchange

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestEchoedCredentialStaysOutOfTheReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "one")
		w.location = func(l *Location) { l.Ports = []string{"main"} }
		w.fail = func(_ string, m *Message) error {
			m.Context["custom.iban"], m.Context["custom.order"] = "DE02 1203", "4711"
			return &AdapterError{Kind: adapterpb.Error_PERMANENT, Text: "order 4711: no account DE02 1203 at /pay?to=DE02+1203"}
		}
		w.configure = func(cfg *Config) {
			cfg.HideCredentials = credential.Names{"custom.iban"}.Properties
		}
		e, s := w.owner(map[string]PortPolicy{"main": retrying(3)})
		defer e.Close()
		synctest.Wait()
		s.list()
		waitIdle()
		if got := w.reason("one"); !strings.Contains(got, "order 4711: no account *** at /pay?to=***") || w.sends["main"] != 1 {
			t.Errorf("suspended after %d sends with the reason %q, want one send and a masked account", w.sends["main"], got)
		}
	})
}
