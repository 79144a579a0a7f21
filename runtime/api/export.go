package api

import (
	"cmp"
	"context"
	"encoding/csv"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// MessageExporter is a [Backend] that can list any number of messages.
type MessageExporter interface {
	// ExportMessages calls emit once for each matching message, and stops at emit's first error.
	// It ignores the filter's limit.
	ExportMessages(ctx context.Context, f MessageFilter, emit func(*Message) error) error
}

const (
	// exportTimeout limits a whole export. contentPause applies to each write.
	exportTimeout = time.Hour
	// byteOrderMark makes Excel read the file as UTF-8.
	byteOrderMark = "\ufeff"
)

var errExportLimit = errors.New("the export has reached its limit")

var exportMessages = newRoute(routes.Route{
	Pattern: "GET /v1/messages/export", ID: "exportMessages", Role: RoleViewer, Access: routes.Filtered,
	Summary: "Export messages as CSV that is safe to open in a spreadsheet.",
	Details: "Without `limit`, it has every match. If the export fails after it has started, the connection is aborted.",
	Media:   []string{"text/csv"},
	Query:   MessageFilter{},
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
	release := s.streamSlots.take(clientOf(r))
	if release == nil {
		s.fail(w, r, Unavailable("too many streams are open; try again later"))
		return
	}
	defer release()
	ctx, cancel := context.WithTimeout(r.Context(), exportTimeout)
	defer cancel()
	rc := http.NewResponseController(w)
	_ = rc.SetReadDeadline(time.Now().Add(exportTimeout + writeSlack))
	body := &csvResponse{w: w}
	switch err := writeCSV(ctx, body, exporter, f); {
	case err == nil:
	case !body.started:
		_ = rc.SetWriteDeadline(time.Now().Add(writeSlack))
		s.fail(w, r, err)
	default:
		s.log.Warn("message export was only partially sent", "error", err)
		// Abort, so that the client does not mistake the truncated file for the whole.
		panic(http.ErrAbortHandler)
	}
}

// csvResponse sends the headers with the first write, so that an early error can be reported.
type csvResponse struct {
	w       http.ResponseWriter
	started bool
}

func (c *csvResponse) Write(b []byte) (int, error) {
	_ = http.NewResponseController(c.w).SetWriteDeadline(time.Now().Add(contentPause))
	if !c.started {
		c.started = true
		c.w.Header().Set("Content-Type", "text/csv; charset=utf-8")
		c.w.Header().Set("Content-Disposition", disposition("messages.csv"))
		if _, err := io.WriteString(c.w, byteOrderMark); err != nil {
			return 0, err
		}
	}
	return c.w.Write(b)
}

var csvColumns = []string{
	"id", "name", "state", "location", "from", "subject", "size", "received", "settled", "since",
	"delivered", "pending", "node", "reason", "notices", "key",
}

func writeCSV(ctx context.Context, to io.Writer, from MessageExporter, f MessageFilter) error {
	out := csv.NewWriter(to)
	out.UseCRLF = true
	if err := out.Write(csvColumns); err != nil {
		return err
	}
	rows := 0
	err := from.ExportMessages(ctx, f, func(m *Message) error {
		err := out.Write(csvRow(m))
		if rows++; err == nil && rows == f.Limit {
			return errExportLimit
		}
		return err
	})
	if err != nil && !errors.Is(err, errExportLimit) {
		return err
	}
	out.Flush()
	return out.Error()
}

func csvRow(m *Message) []string {
	notices := make([]string, len(m.Notices))
	for i, n := range m.Notices {
		notices[i] = n.Kind + " at " + cmp.Or(n.Port, "the source")
	}
	row := []string{
		m.ID, m.Name, m.State, m.Location, m.From, m.Subject, strconv.FormatInt(m.Size, 10), csvTime(m.Received), csvTime(m.Settled), csvTime(&m.Since),
		strings.Join(m.Delivered, " "), strings.Join(m.Pending, " "), m.Node, m.Reason, strings.Join(notices, ", "), m.Key,
	}
	for i := range row {
		row[i] = csvText(row[i])
	}
	return row
}

func csvTime(t *time.Time) string {
	if t == nil || t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02T15:04:05.000Z")
}

// csvText makes untrusted text safe for a spreadsheet and a terminal. Control characters become
// spaces, and an apostrophe precedes anything that could start a formula. That includes the text
// after a semicolon or comma, because a spreadsheet may split cells at either, depending on its
// locale, and then does not see the quotes as quotes.
func csvText(text string) string {
	var b strings.Builder
	cellStart := true
	for _, r := range text { // invalid UTF-8 becomes U+FFFD
		switch {
		case unicode.IsControl(r), unicode.In(r, unicode.Zl, unicode.Zp, unicode.Bidi_Control):
			r = ' '
		case cellStart && strings.ContainsRune("=+-@＝＋－＠", r):
			b.WriteByte('\'')
		}
		cellStart = r == ';' || r == ',' || cellStart && (r == '"' || unicode.IsSpace(r) || !unicode.IsGraphic(r))
		b.WriteRune(r)
	}
	return b.String()
}

// MessagesCSV returns the matching messages as CSV. Without a limit in the filter, it returns all of
// them. The caller must close the result. Reading it fails if the export is incomplete.
func (c *Client) MessagesCSV(ctx context.Context, f MessageFilter) (io.ReadCloser, error) {
	resp, err := c.send(ctx, http.MethodGet, MessageExportURL(f), "text/csv", nil)
	if err != nil {
		return nil, err
	}
	return resp.Body, nil
}

// MessageExportURL returns the path and query that export the matching messages as CSV.
func MessageExportURL(f MessageFilter) string {
	return exportMessages.path() + "?" + queryOf(f).Encode()
}
