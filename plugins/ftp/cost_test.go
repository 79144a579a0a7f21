package main

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

// Each command is a round trip, and each upload also opens a data connection.
func TestCommandsOfAStagedSend(t *testing.T) {
	t.Parallel()
	for name, want := range map[string][]string{
		"{{fairlead.id}}": {"STOR", "EPSV", "STOR", "SIZE", "RNFR", "RNTO", "DELE"},
		// The second SIZE shows whether the file replaces another, which must be reported.
		"{{ftp.name}}": {"STOR", "EPSV", "STOR", "SIZE", "SIZE", "RNFR", "RNTO", "DELE"},
	} {
		s := startScripted(t, "SIZE", map[string]handler{"SIZE": func(c *scriptedConn, path string) {
			if path == "/in/a" {
				c.say("550 no such file")
			} else {
				c.say("213 5")
			}
		}})
		k := newSink(t, s.props("name", name)).Prober.(sdk.StagingSink)
		ctx, m := testContext(t), newMessage(t, []byte("five!"), "ftp.name", "a")
		receipt, err := k.Stage(ctx, m)
		if err == nil {
			_, err = k.Publish(ctx, m, receipt, false)
		}
		if err == nil {
			err = k.Release(ctx, receipt)
		}
		if got := s.from("STOR"); err != nil || !slices.Equal(got, want) {
			t.Errorf("name %s: the server got %q (%v), want %q", name, got, err, want)
		}
	}
}
