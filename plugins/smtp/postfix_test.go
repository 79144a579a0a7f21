package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/cyrustest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestPostfix(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a real Postfix")
	}
	adaptertest.Sink(t, adaptertest.SinkCase{
		Adapter: adapter(), Concurrent: true, DeliveryIDs: true, Timeout: time.Minute,
		New: func(t testing.TB) adaptertest.SinkFixture {
			inbox := cyrustest.Start(t)
			server := servers.Start(t, "postfix", fmt.Sprint("LMTP_PORT=", inbox.Port+cyrustest.LMTP))
			p := adaptertest.NewProxy(t, server.Address(0))
			return adaptertest.SinkFixture{
				Properties: map[string]any{
					"address": p.Addr, "tls": "starttls", "ca_file": server.Info["cert"], "user": "tester", "password": "secret",
					"from": "orders@localhost", "to": "tester@localhost",
				},
				Received: func(t testing.TB) (all []adaptertest.Received) {
					await.Until(t, "Postfix has passed on its mail", func() bool {
						incoming, _ := filepath.Glob(server.Data + "/incoming/*")
						active, _ := filepath.Glob(server.Data + "/active/*")
						return len(active) == 0 && !slices.ContainsFunc(incoming, isAccepted)
					})
					for _, mail := range inbox.Unseen(t) {
						header, parts := unpack(t, mail)
						all = append(all, adaptertest.Received{Name: header.Get("Message-Id"), Content: []byte(parts[0].content)})
					}
					return all
				},
				Proxy: p, Down: p.Down, Up: p.Up,
			}
		},
	})
}

// isAccepted reports whether a queue file is complete, which Postfix marks as executable, or has moved on.
func isAccepted(file string) bool {
	info, err := os.Stat(file)
	return err != nil || info.Mode()&0o100 != 0
}
