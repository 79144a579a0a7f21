package main

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/cyrustest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestCyrus(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a real Cyrus")
	}
	adaptertest.Source(t, adaptertest.SourceCase{
		Adapter: adapter(), Concurrent: true, Immutable: true, SecondProcess: true,
		NameProperty: "mail.subject", PollEvery: 100 * time.Millisecond, Timeout: time.Minute, Content: contentOf(true),
		New: func(t testing.TB) adaptertest.SourceFixture {
			return cyrustest.Start(t).Fixture(t, cyrustest.POP3, "delete")
		},
	})
}
