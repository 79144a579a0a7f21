package api

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// MessageExporter is a [Backend] that can list any number of messages.
type MessageExporter interface {
	// ExportMessages calls emit once for each matching message, and stops at emit's first error.
	// It ignores the filter's limit.
	ExportMessages(ctx context.Context, f MessageFilter, emit func(*Message) error) error
}

var errExportLimit = errors.New("the export has reached its limit")

var exportMessages = newRoute(routes.Route{
	Pattern: "GET /v1/messages/export", ID: "exportMessages", Role: RoleViewer, Access: routes.Filtered,
	Summary: "Export messages as CSV that is safe to open in a spreadsheet.",
	Details: "Without `limit`, it has every match. If the export fails after it has started, the connection is aborted.",
	Media:   []string{"text/csv"},
	Query:   MessageFilter{},
	Headers: exportHeaders,
}, streaming((*Server).exportMessages))

// exportMessages streams the matching messages as CSV.
func (s *Server) exportMessages(w http.ResponseWriter, r *http.Request) {
	if !s.allow(w, r, http.MethodGet) {
		return
	}
	exporter, ok := s.backend.(MessageExporter)
	if !ok {
		s.fail(w, r, NotFound("no such path %s", r.URL.Path))
		return
	}
	f, err := filterOf(r.URL.Query())
	if err != nil {
		s.fail(w, r, err)
		return
	}
	matcher, err := f.Matcher()
	if err != nil {
		s.fail(w, r, err)
		return
	}
	rows := func(ctx context.Context, write func([]string) error) error {
		written := 0
		err := exporter.ExportMessages(ctx, f, func(m *Message) error {
			err := write(csvRow(m))
			if written++; err == nil && written == f.Limit {
				return errExportLimit
			}
			return err
		})
		if errors.Is(err, errExportLimit) {
			return nil
		}
		return err
	}
	s.streamCSV(w, r, csvExport{name: exportName("messages", matcher.Filter), columns: csvColumns, coverage: s.historyCoverage(matcher.Filter), rows: rows})
}

var csvColumns = []string{
	"id", "name", "state", "location", "from", "subject", "size", "received", "settled", "since",
	"delivered", "pending", "node", "reason", "notices", "key", "outcome", "ports",
}

func csvRow(m *Message) []string {
	notices := make([]string, len(m.Notices))
	for i, n := range m.Notices {
		notices[i] = n.Kind + " at " + cmp.Or(n.Port, "the source")
	}
	return []string{
		m.ID, m.Name, m.State, m.Location, m.From, m.Subject, strconv.FormatInt(m.Size, 10), csvTime(m.Received), csvTime(m.Settled), csvTime(&m.Since),
		strings.Join(m.Delivered, " "), strings.Join(m.Pending, " "), m.Node, m.Reason, strings.Join(notices, ", "), m.Key,
		m.Outcome, m.PortSummary(),
	}
}

// MessageExport returns the matching messages as CSV, and says what the file lacks. Without a limit in the
// filter, it returns all of them. The caller must close the result. Reading it fails if the export is
// incomplete.
func (c *Client) MessageExport(ctx context.Context, f MessageFilter) (*Export, error) {
	return c.export(ctx, MessageExportURL(f))
}

// MessageExportURL returns the path and query that export the matching messages as CSV.
func MessageExportURL(f MessageFilter) string {
	return exportMessages.path() + "?" + queryOf(f).Encode()
}
