package main

import (
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/cyrustest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestCyrusWithTheRightsOfTheGuide(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a real Cyrus")
	}
	guide, err := os.ReadFile("README.md")
	needs := regexp.MustCompile("`([a-z]+)` needs `([a-z]+)`").FindAllStringSubmatch(string(guide), -1)
	if len(needs) != 3 {
		t.Fatalf("the guide names the rights %v: %v", needs, err)
	}
	for _, need := range needs {
		t.Run(need[1], func(t *testing.T) {
			adaptertest.Source(t, adaptertest.SourceCase{
				Adapter: adapter(), Concurrent: true, Immutable: true, SecondProcess: true, Kept: need[1] == "keep",
				NameProperty: "mail.subject", PollEvery: 100 * time.Millisecond, Timeout: time.Minute,
				Content: func(_ testing.TB, parts []adaptertest.Part) []byte { return parts[0].Content },
				New: func(t testing.TB) adaptertest.SourceFixture {
					inbox := cyrustest.Start(t)
					inbox.Restrict(t, need[2])
					return inbox.Fixture(t, cyrustest.IMAP, need[1])
				},
			})
		})
	}
}
