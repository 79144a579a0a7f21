package node

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/view"
	"github.com/fairlead-io/fairlead/sdk"
)

const day = 24 * time.Hour

func TestHistoryAgeDependsOnWhenTheClusterWasCreated(t *testing.T) {
	for name, c := range map[string]struct {
		set, want time.Duration
		state     *pb.State
	}{
		"before the ledger is open": {0, 90 * day, nil},
		"new cluster":               {0, 90 * day, &pb.State{ClusterId: "c", HistoryDays: 90}},
		"older cluster":             {0, 7 * day, &pb.State{ClusterId: "c"}},
		"explicit setting":          {day, day, &pb.State{ClusterId: "c", HistoryDays: 90}},
	} {
		if got := historyAge(config.HistorySection{MaxAge: sdk.Duration(c.set)}, c.state); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestNewClusterKeepsHistoryFor90Days(t *testing.T) {
	t.Parallel()
	n := startNodes(t, longLease)[0]
	if _, err := n.ledger.Founded(t.Context()); err != nil {
		t.Fatal(err)
	}
	n.setRetention(n.settings.Current().History)
	for id, age := range map[string]time.Duration{"kept": 89 * day, "expired": 91 * day} {
		n.history.Note(tracking.Entry{At: time.Now().Add(-age), Message: id, Location: "in", Kind: tracking.Received})
	}
	if records, _, err := n.history.Query(t.Context(), tracking.Query{}); err != nil || len(records) != 1 || records[0].Message != "kept" {
		t.Errorf("got %+v, %v; want only the message from 89 days ago", records, err)
	}
	until(t, "the node has its own copy of the period", func() bool {
		return savedHistoryDays(n.historyDaysFile(), n.ledger.ClusterID()) == 90
	})
	if days := savedHistoryDays(n.historyDaysFile(), "another"); days != 0 {
		t.Errorf("another cluster inherits %d days", days)
	}
}

func TestStatusNotesWhenTheSizeLimitCutsTheHistoryShort(t *testing.T) {
	t.Parallel()
	n := startNodes(t, longLease)[0]
	setLimit := func(limit string) {
		t.Helper()
		if _, err := n.backend.EditSettings(t.Context(), api.SettingsEdit{Set: map[string]string{"history.max_bytes": limit}}); err != nil {
			t.Fatal(err)
		}
	}
	hasNote := func() bool {
		s, err := n.backend.Status(t.Context())
		return err == nil && slices.ContainsFunc(alerts.Informational(s.Attention), func(a api.Attention) bool { return a.Type == "history-short" })
	}
	recordMessages(t, n.history, 0, 5000)
	if hasNote() {
		t.Error("the status has the note before anything was removed")
	}
	setLimit("1MiB")
	until(t, "the status has the note", hasNote)
	setLimit("2MiB")
	until(t, "the note clears", func() bool { return !hasNote() })
}

func TestStatusAndErrorsSayHowFarBackContentReaches(t *testing.T) {
	t.Parallel()
	dir := withAdapter(t, "desk")
	n := startPrepared(t, func(n *Node) {
		n.cfg.File.Node.AdapterDirs = []string{dir}
		n.cfg.File.History.MaxBytes = tracking.LeastMaxBytes
	}, longLease)[0]
	if _, err := n.ledger.Founded(t.Context()); err != nil {
		t.Fatal(err)
	}
	source := strings.Replace(desks, "letters: {", "letters: {track: content, enabled: false, ", 1)
	if _, err := n.backend.Deploy(t.Context(), api.DeployRequest{Name: "a.yaml", Source: source}); err != nil {
		t.Fatal(err)
	}
	wantNote := func(text string) {
		t.Helper()
		s, err := n.backend.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if !slices.ContainsFunc(s.Attention, func(a api.Attention) bool { return a.Type == "history-short" && strings.Contains(a.Text, text) }) {
			t.Errorf("the status lacks %q: %+v", text, s.Attention)
		}
	}
	receive := func(size int64) string {
		id := uuid.Must(uuid.NewV7()).String()
		for _, kind := range []string{tracking.Received, tracking.Settled} {
			n.history.Note(tracking.Entry{Message: id, Location: "letters", Node: n.name, Kind: kind, Size: size})
		}
		_ = n.history.Content(id, 0, bytes.NewReader(make([]byte, size)))
		_ = n.history.Output(id+"/output", bytes.NewReader(make([]byte, size)))
		return id
	}
	evicted := receive(300 << 10)
	wantNote("stored outputs are incomplete")
	receive(300 << 10)
	wantNote("stored content reaches back only to")
	large := receive(600 << 10)

	reach := "reach back to " + n.history.Stats().Originals.Oldest.Format(time.DateTime)
	for id, want := range map[string]string{evicted: reach, large: "too large"} {
		_, readErr := n.backend.Content(t.Context(), id, 0)
		_, resendErr := n.backend.ResendMessage(t.Context(), id, api.ResendRequest{})
		for _, err := range []error{readErr, resendErr} {
			if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "track: content") {
				t.Errorf("got %v, want %q and no advice to set what is set", err, want)
			}
		}
	}
}

func TestLowerHistoryLimitsWarnOfWhatTheyDelete(t *testing.T) {
	t.Parallel()
	n := startPrepared(t, func(n *Node) { n.cfg.File.History.MaxAge = sdk.Duration(5 * day) }, longLease)[0]
	edit := func(e api.SettingsEdit) string {
		t.Helper()
		result, err := n.backend.EditSettings(t.Context(), e)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Join(result.Warnings, "\n")
	}
	edit(api.SettingsEdit{Set: map[string]string{"history.max_age": "30d"}})
	until(t, "the period applies", func() bool { return n.history.Stats().Originals.MaxAge == 30*day })
	n.history.Note(tracking.Entry{At: time.Now().Add(-10 * day), Message: "old", Location: "in", Kind: tracking.Received})
	recordMessages(t, n.history, 0, 5000)
	until(t, "the history is written", func() bool { return n.history.Stats().Bytes > 1<<20 })
	for setting, want := range map[string]string{
		"history.max_bytes=1MiB":     "stored content that do not fit in 1 MiB on node-a",
		"history.max_bytes=128MiB":   "",
		"history.max_age=7d":         "any message history older than 7 days on node-a",
		"history.max_age=20d":        "",
		"history.content_max_age=1h": "",
	} {
		key, value, _ := strings.Cut(setting, "=")
		got := edit(api.SettingsEdit{Set: map[string]string{key: value}, DryRun: true})
		if !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q, want %q", setting, got, want)
		}
	}
	if got := edit(api.SettingsEdit{Unset: []string{"history.max_age"}}); !strings.Contains(got, "older than 5 days") {
		t.Errorf("a return to the node file's period warns %q", got)
	}
}

func TestHistoryLosses(t *testing.T) {
	old := config.HistorySection{MaxBytes: 8 << 20, MaxAge: sdk.Duration(9 * day), ContentMaxAge: sdk.Duration(9 * day)}
	lower := old
	lower.ContentMaxAge = sdk.Duration(day)
	outputs := view.Report{HistoryBytes: new(int64), Outputs: alerts.StoredCopies{Oldest: time.Now().Add(-2 * day)}}
	for name, c := range map[string]struct {
		from, to config.HistorySection
		report   view.Report
		want     string
	}{
		"old content":           {old, lower, outputs, "any stored content older than 1 day"},
		"a node that is down":   {old, lower, view.Report{}, "any stored content older than 1 day"},
		"a higher limit for it": {lower, old, view.Report{}, ""},
	} {
		if got := strings.Join(historyLosses(c.from, c.to, c.report), "\n"); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
