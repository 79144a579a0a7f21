package main

import (
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/popd"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestConformance(t *testing.T) {
	for _, c := range []struct{ content, split, after string }{
		{"raw", "none", "delete"}, {"parts", "none", "delete"}, {"raw", "none", "keep"}, {"raw", "attachments", "delete"}, {"raw", "parts", "keep"},
	} {
		t.Run(c.content+" "+c.split+" "+c.after, func(t *testing.T) {
			adaptertest.Source(t, adaptertest.SourceCase{
				Concurrent: true, Immutable: true, SecondProcess: true,
				Adapter: adapter(),
				New: func(t testing.TB) adaptertest.SourceFixture {
					server := startServer(t, popd.Config{})
					p := adaptertest.NewProxy(t, server.Addr())
					return adaptertest.SourceFixture{
						Properties: mailtest.With(server.props, "address", p.Addr, "content", c.content, "split", c.split, "after_delivery", c.after),
						Put:        func(_ testing.TB, name string, content []byte) { server.Deliver(mailtest.Compose(name, content)) },
						Remaining: func(testing.TB) []string {
							var names []string
							for _, m := range server.Mails() {
								names = append(names, mailtest.Name(m))
							}
							return names
						},
						Proxy: p, Down: p.Down, Up: p.Up,
					}
				},
				NameProperty: "mail.subject",
				Kept:         c.after == "keep",
				Content:      contentOf(c.content == "parts" || c.split != "none"),
				PollEvery:    50 * time.Millisecond,
				Timeout:      30 * time.Second,
			})
		})
	}
}

// contentOf extracts the content that mailtest.Compose put into an email.
func contentOf(decoded bool) func(testing.TB, []adaptertest.Part) []byte {
	return func(t testing.TB, parts []adaptertest.Part) []byte {
		if len(parts) != 1 {
			t.Fatalf("%d parts, want 1", len(parts))
		}
		if decoded {
			return parts[0].Content
		}
		content, err := mailtest.Content(parts[0].Content)
		if err != nil {
			t.Fatalf("delivered mail: %v", err)
		}
		return slices.Clip(content)
	}
}
