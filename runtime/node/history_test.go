package node

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// recordMessages adds settled messages to a history, as a file location would.
func recordMessages(t testing.TB, history *tracking.Store, from, to int) {
	t.Helper()
	for i := from; i < to; i++ {
		id, name, now := uuid.Must(uuid.NewV7()).String(), fmt.Sprintf("Invoice-%07d.xml", i), time.Now().Format(time.RFC3339Nano)
		st := tracking.Entry{Message: id, Location: "invoices", Key: "/in/invoices/" + name + "|10240|1795435200", Node: "node-a", Name: name}
		st.Context = map[string]string{
			"file.name": name, "file.directory": "/in/invoices", "file.size": "10240", "file.modified": now,
			"fairlead.id": id, "fairlead.location": st.Location, "fairlead.received_at": now,
		}
		for _, st.Kind = range []string{tracking.Received, tracking.Routed, tracking.Sent, tracking.Settled} {
			if st.Port = ""; st.Kind == tracking.Routed || st.Kind == tracking.Sent {
				st.Port = "erp"
			}
			history.Note(st)
		}
		if i%1000 == 999 || i == to-1 { // wait for the writer, so that no step is dropped
			if err := history.AppendBatch(t.Context(), nil); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestSearchExportAndRetention(t *testing.T) {
	t.Parallel()
	const settled, suspended = 5000, 3
	n := startNodes(t, longLease)[0]
	suspendItems(t, n, suspended)
	recordMessages(t, n.history, 0, settled)
	for _, c := range []struct {
		filter    api.MessageFilter
		count     int
		truncated bool
	}{
		{api.MessageFilter{Text: "invoice-0000007"}, 1, false},
		{api.MessageFilter{Text: "ORDER-0000001"}, 1, false},
		{api.MessageFilter{Text: "/OUT", State: api.MessageSuspended}, suspended, false},
		{api.MessageFilter{Text: "invoice", Limit: 10}, 10, true},
		{api.MessageFilter{History: true, Where: `name.endsWith("00.xml")`, Limit: 5}, 5, true},
	} {
		if list, err := n.backend.Messages(t.Context(), c.filter); err != nil || len(list.Messages) != c.count || list.Truncated != c.truncated {
			t.Errorf("%+v: got %+v, %v; want %d messages", c.filter, list, err, c.count)
		}
	}
	rows, ids := 0, map[string]bool{}
	err := n.backend.ExportMessages(t.Context(), api.MessageFilter{History: true}, func(m *api.Message) error {
		rows, ids[m.ID] = rows+1, true
		return nil
	})
	if err != nil || rows != settled+suspended || len(ids) != rows {
		t.Errorf("exported %d rows of %d messages, want %d: %v", rows, len(ids), settled+suspended, err)
	}

	if _, err := n.backend.EditSettings(t.Context(), api.SettingsEdit{Set: map[string]string{"history.max_age": "1m"}}); err == nil || !strings.Contains(fmt.Sprintf("%v %#v", err, err), "at least 1h") {
		t.Errorf("a retention of one minute: %v", err)
	}
	if _, err := n.backend.EditSettings(t.Context(), api.SettingsEdit{Set: map[string]string{"history.max_bytes": "1048576", "history.max_age": "720h", "history.content_max_age": "3d"}}); err != nil {
		t.Fatal(err)
	}
	until(t, "the history shrinks", func() bool { return n.history.Stats().Bytes <= 1<<20 })
	if got := time.Duration(n.settings.Current().History.MaxAge); got != 720*time.Hour {
		t.Errorf("history.max_age is %v", got)
	}
	until(t, "the report has the content's period", func() bool { return n.report().Originals.MaxAge == 72*time.Hour })
}

func TestSearchByChecksumReportsMessagesWithoutOne(t *testing.T) {
	t.Parallel()
	nodes := startNodes(t, longLease, longLease)
	sum, id := strings.Repeat("ab", 32), uuid.Must(uuid.NewV7()).String()
	recordMessages(t, nodes[1].history, 0, 3)
	since := time.Now()
	nodes[1].history.Note(tracking.Entry{Message: id, Location: "invoices", Kind: tracking.Received, Facts: tracking.Facts{Parts: []apitypes.Checksum{{SHA256: sum}}}})
	until(t, "the other node answers", func() bool {
		list, err := nodes[0].backend.Messages(t.Context(), api.MessageFilter{ID: id[:5], History: true})
		return err == nil && len(list.Messages) == 4
	})
	for from, lacks := range map[time.Time]bool{{}: true, since: false} {
		list, err := nodes[0].backend.Messages(t.Context(), api.MessageFilter{SHA256: sum, Since: from})
		if err != nil || len(list.Messages) != 1 || list.Messages[0].ID != id || strings.Contains(list.Coverage.Summary(), "no recorded checksum") != lacks {
			t.Errorf("since %v: got %+v, %v", from, list, err)
		}
	}
}
