package main

import (
	"os"
	"regexp"
	"strconv"
	"strings"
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

func TestValidationFindsMissingRights(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a real Cyrus")
	}
	server := cyrustest.Start(t)
	for i, c := range []struct{ source, target, want string }{
		{"lrte", "lri", "may insert"},
		{"lrswt", "lri", "grant the IMAP right e"},
		{"lrte", "lr", "grant the IMAP right i"},
		{"lrte", "", "was not checked"},
	} {
		name := "box" + strconv.Itoa(i)
		p := map[string]any{
			"address": server.Address(cyrustest.IMAP), "user": "tester", "password": "secret", "tls": "none",
			"after_delivery": "move", "mailbox": server.Share(t, name, c.source), "move_to": "Missing",
		}
		if c.target != "" {
			p["move_to"] = server.Share(t, name+"done", c.target)
		}
		steps := adaptertest.Examine(t, adapter(), true, p).GetSteps()
		last := steps[len(steps)-1]
		if failed := last.GetProblem() != ""; !strings.Contains(last.String(), c.want) || failed != strings.HasPrefix(c.want, "grant") {
			t.Errorf("%+v: got %v", c, steps)
		}
	}
}
