package main

import (
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestConformance(t *testing.T) {
	for _, c := range []struct{ content, split, after string }{
		{"raw", "none", "delete"}, {"parts", "none", "mark"}, {"raw", "none", "keep"}, {"raw", "attachments", "mark"},
	} {
		t.Run(c.content+" "+c.split+" "+c.after, func(t *testing.T) {
			adaptertest.Source(t, adaptertest.SourceCase{
				Concurrent: true, Immutable: true, SecondProcess: true,
				Adapter: adapter(),
				New: func(t testing.TB) adaptertest.SourceFixture {
					server := startServer(t, imap.CapUIDPlus, imap.CapSASLIR)
					p := adaptertest.NewProxy(t, server.Addr())
					return adaptertest.SourceFixture{
						Properties: mailtest.With(server.props, "address", p.Addr, "content", c.content, "split", c.split, "after_delivery", c.after),
						Put: func(t testing.TB, name string, content []byte) {
							server.deliver(t, mailtest.Compose(name, content))
						},
						Remaining: func(t testing.TB) []string {
							var names []string
							for _, m := range server.mails(t) {
								if !hasFlag(m.flags, imap.FlagSeen) {
									names = append(names, mailtest.Name(m.content))
								}
							}
							return names
						},
						Proxy: p, Down: p.Down, Up: p.Up,
					}
				},
				NameProperty: "mail.subject",
				Kept:         c.after == "keep",
				Content: func(t testing.TB, parts []adaptertest.Part) []byte {
					if len(parts) != 1 {
						t.Fatalf("%d parts, want 1", len(parts))
					}
					if c.content == "parts" || c.split != "none" {
						return parts[0].Content
					}
					content, err := mailtest.Content(parts[0].Content)
					if err != nil {
						t.Fatalf("delivered mail: %v", err)
					}
					return content
				},
				PollEvery: 50 * time.Millisecond,
				Timeout:   30 * time.Second,
			})
		})
	}
}
