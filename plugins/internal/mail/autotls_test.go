package mail

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestAutoTLSEncryptsALoginThatLeavesTheMachine(t *testing.T) {
	for _, c := range []struct{ address, user, serverName, want string }{
		{"mail.example", "orders", "", TLSStart},
		{"mail.example:25", "", "", TLSNone},
		{"LOCALHOST", "orders", "", TLSNone},
		{"[::1]:143", "orders", "", TLSNone},
		{"127.0.0.1", "", "mail.example", TLSStart},
	} {
		s := Connection{Address: c.address, TLS: "auto", Timeout: sdk.Duration(time.Second)}
		s.ServerName = c.serverName
		if err := s.Prepare(t.Context(), c.user, &Tokens{}); err != nil || s.TLS != c.want {
			t.Errorf("%+v: got %s, %v", c, s.TLS, err)
		}
	}
}
