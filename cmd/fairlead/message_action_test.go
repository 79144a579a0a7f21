package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestResumeAndDiscardRequests(t *testing.T) {
	for name, tt := range map[string]struct {
		args []string
		want string
	}{
		"by ID":                    {[]string{"resume", suspendedID}, "resume " + suspendedID + " to"},
		"to another port":          {[]string{"resume", suspendedID, "--to", "archive"}, "resume " + suspendedID + " to archive"},
		"all":                      {[]string{"resume", "--all"}, "resume all of    to"},
		"all of a location":        {[]string{"resume", "--all", "--location", "supplier-orders", "--to", "archive"}, "resume all of supplier-orders   to archive"},
		"all of a port":            {[]string{"discard", "--all", "--port", "erp", "--yes"}, "discard all of  erp  to"},
		"all that fit":             {[]string{"discard", "--all", "--where", "attempts > 0", "-y"}, "discard all of   attempts > 0 to"},
		"discard without keyboard": {[]string{"discard", suspendedID, "--yes"}, "discard " + suspendedID + " to"},
	} {
		t.Run(name, func(t *testing.T) {
			node := healthyNode()
			r := fairlead(t, append(append([]string{"message"}, tt.args...), "--address", serve(t, node))...)
			if got := node.messageCommands(); r.code != exitOK || !slices.Equal(got, []string{tt.want}) {
				t.Errorf("exit status %d (%s), orders %q, want %q", r.code, r.err, got, tt.want)
			}
		})
	}
}

func TestAmbiguousMessageSelectionIsRejected(t *testing.T) {
	node := healthyNode()
	address := serve(t, node)
	for name, tt := range map[string]struct {
		args []string
		says string
	}{
		"nothing chosen":             {[]string{"resume"}, "specify message IDs, or --all"},
		"narrowed without --all":     {[]string{"discard", "--location", "supplier-orders", "--yes"}, "add --all"},
		"IDs and --all":              {[]string{"resume", suspendedID, "--all"}, "cannot be combined"},
		"IDs and a location":         {[]string{"resume", suspendedID, "--location", "x"}, "cannot be combined"},
		"wrong condition":            {[]string{"resume", "--all", "--where", "attempts"}, "must be true or false"},
		"discard without a terminal": {[]string{"discard", suspendedID}, "add --yes"},
		"discard to a port":          {[]string{"discard", suspendedID, "--yes", "--to", "x"}, "unknown flag: --to"},
		"resend without a terminal":  {[]string{"resend", "--all", "--since", "1d"}, "add --yes"},
		"resend without --all":       {[]string{"resend", "--since", "yesterday"}, "add --all"},
		"dry resend of an ID":        {[]string{"resend", suspendedID, "--dry-run"}, "cannot be combined"},
		"moving --resent-before":     {[]string{"resend", "--all", "-y", "--resent-before", "1h"}, "must be a time"},
		"discard by an empty text":   {[]string{"discard", "--all", "--yes", "--find="}, "--find is empty"},
		"resend an empty location":   {[]string{"resend", "--all", "--yes", "--location="}, "--location is empty"},
		"too many":                   {append([]string{"resume"}, slices.Repeat([]string{suspendedID}, api.MaxMessageIDs+1)...), "the limit is 1000"},
	} {
		t.Run(name, func(t *testing.T) {
			r := fairlead(t, append(append([]string{"message"}, tt.args...), "--address", address)...)
			if r.code != exitInvalid || !strings.Contains(r.err, tt.says) {
				t.Errorf("exit status %d, stderr %q; want %d and %q", r.code, r.err, exitInvalid, tt.says)
			}
		})
	}
	if got := node.messageCommands(); len(got) != 0 {
		t.Errorf("rejected commands were sent: %q", got)
	}
}

func TestDryRunChangesNothing(t *testing.T) {
	node := healthyNode()
	address := serve(t, node)
	for _, args := range [][]string{
		{"discard", suspendedID, "--dry-run"}, {"discard", "--all", "--dry-run", "--yes"}, {"resume", "--all", "--dry-run"},
	} {
		r := fairlead(t, append(append([]string{"message"}, args...), "--address", address)...)
		if r.code != exitOK || !strings.Contains(r.out, "order-7.edi") || strings.Contains(r.out, "order-6.edi") {
			t.Errorf("%q: exit status %d, %q; want the suspended message", args, r.code, r.out)
		}
	}
	if got := node.messageCommands(); len(got) != 0 {
		t.Errorf("commands were sent: %q", got)
	}
}

func TestDiscardPromptsAndActsOnlyOnShownMessages(t *testing.T) {
	for name, tt := range map[string]struct {
		typed string
		want  []string
		says  string
	}{
		"yes":          {"y\n", []string{"discard " + suspendedID + " to"}, "discard 1 message?"},
		"Yes, written": {"Yes\n", []string{"discard " + suspendedID + " to"}, "order-7.edi"},
		"no":           {"n\n", nil, "nothing was discarded"},
		"only return":  {"\n", nil, "nothing was discarded"},
		"end of input": {"", nil, "nothing was discarded"},
		"something":    {"yesterday\n", nil, "nothing was discarded"},
	} {
		t.Run(name, func(t *testing.T) {
			node := healthyNode()
			env := environment{in: strings.NewReader(tt.typed), terminal: true, keyboard: true}
			r := fairleadIn(t, env, "message", "discard", "--all", "--address", serve(t, node))
			if got := node.messageCommands(); r.code != exitOK || !slices.Equal(got, tt.want) {
				t.Errorf("exit status %d, orders %q, want %q", r.code, got, tt.want)
			}
			if !strings.Contains(r.err, tt.says) {
				t.Errorf("stderr %q does not say %q", r.err, tt.says)
			}
		})
	}
}

func TestDiscardWithoutMatchesDoesNotPrompt(t *testing.T) {
	node := healthyNode()
	env := environment{in: strings.NewReader("y\n"), terminal: true, keyboard: true}
	r := fairleadIn(t, env, "message", "discard", "--all", "--location", "other", "--address", serve(t, node))
	if r.code != exitOK || len(node.messageCommands()) != 0 || !strings.Contains(r.err, "no suspended messages match") {
		t.Errorf("exit status %d, %q, orders %q", r.code, r.err, node.messageCommands())
	}
}

func TestPromptIsCanceledWithCommand(t *testing.T) {
	node := healthyNode()
	typed, keyboard := io.Pipe()
	defer func() { _ = keyboard.Close() }() // unblocks the abandoned read
	asked := &lines{}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	args := []string{"message", "discard", "--all", "--address", serve(t, node)}
	go func() {
		ended <- run(ctx, args, environment{in: typed, out: io.Discard, err: asked, terminal: true, keyboard: true,
			getenv: func(string) string { return "" }})
	}()
	asked.awaitText(t, "[y/N]")
	cancel()
	if err := await.Receive(t, "the command to exit", ended); !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "nothing was discarded") {
		t.Errorf("got %v", err)
	}
	if got := node.messageCommands(); len(got) != 0 {
		t.Errorf("commands were sent: %q", got)
	}
}

func TestSkippedMessagesAreListedAndFail(t *testing.T) {
	node := healthyNode()
	node.done = api.CommandReply{Done: 3, Skipped: []api.SkippedMessage{{ID: suspendedID, Reason: "it is in flight"}}}
	r := fairlead(t, "message", "resume", "--all", "--address", serve(t, node))
	if r.code != exitFailed || !strings.Contains(r.err, "1 message not resumed") {
		t.Errorf("exit status %d, stderr %q", r.code, r.err)
	}
	golden(t, "message-skipped", r.out)
}

func TestTruncatedMessageListWarns(t *testing.T) {
	node := healthyNode()
	node.truncated = true
	r := fairlead(t, "message", "list", "-o", "json", "--address", serve(t, node))
	var list []api.Message
	if err := json.Unmarshal([]byte(r.out), &list); err != nil || len(list) != 1 {
		t.Errorf("got %q: %v; want a list of 1", r.out, err)
	}
	if !strings.Contains(r.err, "showing only the first 1 matches") {
		t.Errorf("stderr %q does not say that there are more", r.err)
	}
}

func TestMessageListSendsFilters(t *testing.T) {
	node := healthyNode()
	r := fairlead(t, "message", "list", "--location", "l", "--port", "p", "--state", "held", "--where", "true", "--history", "--limit", "7",
		"--since", "2026-03-29T01:30:00+01:00", "--until", "2026-03-29 02:00:00", "--address", serve(t, node))
	if r.code != exitOK {
		t.Fatal(r.err)
	}
	want := api.MessageFilter{Location: "l", Port: "p", State: "held", Where: "true", History: true, Limit: 7,
		Since: time.Date(2026, 3, 29, 0, 30, 0, 0, time.UTC), Until: time.Date(2026, 3, 29, 2, 0, 0, 0, time.UTC)}
	got := node.asked
	if !got.Since.Equal(want.Since) || !got.Until.Equal(want.Until) {
		t.Errorf("from %s until %s, want from %s until %s", got.Since, got.Until, want.Since, want.Until)
	}
	if got.Since, got.Until = want.Since, want.Until; got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestTimeFlagFormats(t *testing.T) {
	for text, want := range map[string]time.Time{
		"2026-03-29T01:30:00Z": time.Date(2026, 3, 29, 1, 30, 0, 0, time.UTC),
		"2026-03-29 01:30:00":  time.Date(2026, 3, 29, 1, 30, 0, 0, time.Local),
		"2026-03-29":           time.Date(2026, 3, 29, 0, 0, 0, 0, time.Local),
	} {
		var m timeFlag
		if err := m.Set(text); err != nil || !time.Time(m).Equal(want) {
			t.Errorf("%s: got %s, %v; want %s", text, &m, err, want)
		}
	}
	var m timeFlag
	before := time.Now().Add(-2 * time.Hour)
	if err := m.Set("2h"); err != nil || time.Time(m).Before(before) || time.Time(m).After(time.Now().Add(-2*time.Hour)) {
		t.Errorf("2h: got %s, %v; want two hours ago", &m, err)
	}
	for _, text := range []string{"", "-2h", "2", "29.03.2026", "2026-13-01"} {
		if err := m.Set(text); err == nil {
			t.Errorf("%q was taken as %s", text, &m)
		}
	}
}

func TestResumeAsksAboutAnOvertakenVersionOnlyOnATerminal(t *testing.T) {
	for name, tt := range map[string]struct {
		args, typed           string
		script, asks, resumes bool
	}{
		"declined": {args: suspendedID, typed: "n\n", asks: true},
		"agreed":   {args: "--all", typed: "y\n", asks: true, resumes: true},
		"--yes":    {args: "--all --yes", resumes: true},
		"script":   {args: "--all", script: true, resumes: true},
	} {
		node := healthyNode()
		node.messages[0].Overtaken = true
		env := environment{in: strings.NewReader(tt.typed), terminal: !tt.script, keyboard: !tt.script}
		r := fairleadIn(t, env, append([]string{"message", "resume", "--address", serve(t, node)}, strings.Fields(tt.args)...)...)
		asked := strings.Contains(r.err, "may overwrite a newer version")
		resumed := len(node.messageCommands()) > 0
		if r.code != exitOK || asked != tt.asks || resumed != tt.resumes {
			t.Errorf("%s: exit status %d, resumed: %v, stderr %q", name, r.code, resumed, r.err)
		}
	}
}
