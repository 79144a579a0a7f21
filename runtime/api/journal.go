package api

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/audit"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// journalReader is a [Backend] with a journal.
type journalReader interface {
	// ReadJournal returns the records after a position for which keep returns true. keep may modify them.
	ReadJournal(ctx context.Context, after string, keep func(*apitypes.JournalRecord) bool) (*apitypes.JournalPage, error)
}

var readJournal = newRoute(routes.Route{
	Pattern: "GET /v1/journal", ID: "readJournal", Role: RoleViewer, Access: routes.Filtered,
	Summary: "Read the journal's deliveries and events from a position.",
	Details: "The status is 409 if the node lacks the records that follow the position.",
	Reply:   apitypes.JournalPage{},
	Params: []routes.Param{
		{Name: "after", Type: "", Description: "The `next` of the previous page. The default is the start of the node's journal."},
		{Name: "exclude", Type: "", Description: "Leave out the deliveries of this application. It can be repeated."},
	},
}, read(func(r *http.Request, b journalReader) (any, error) {
	query := r.URL.Query()
	if err := checkParams(query, "after", "exclude"); err != nil {
		return nil, err
	}
	excluded := query["exclude"]
	page, err := b.ReadJournal(r.Context(), query.Get("after"), func(record *apitypes.JournalRecord) bool {
		return record.CurrentLocation == "" || !slices.Contains(excluded, appname.Of(record.CurrentLocation))
	})
	if err == nil && len(page.Chunks) > 0 {
		audit.Note(r.Context(), audit.Event{Kind: audit.JournalRead, Text: "from " + page.Chunks[0].Date})
	}
	return page, err
}))

// checkParams refuses a misspelled parameter, which would silently widen the selection.
func checkParams(query url.Values, known ...string) error {
	for name := range query {
		if !slices.Contains(known, name) {
			return BadRequest("unknown parameter %q; use one of %s", name, strings.Join(known, ", "))
		}
	}
	return nil
}
