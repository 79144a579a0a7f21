package api

import (
	"context"
	"encoding/csv"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/fairlead-io/fairlead/internal/lib/formula"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

const (
	// exportTimeout limits a whole export. contentPause applies to each write.
	exportTimeout = time.Hour
	// byteOrderMark makes Excel read the file as UTF-8.
	byteOrderMark = "\ufeff"
	// coverageHeader has an export's apitypes.Coverage, as percent-encoded JSON, and completeHeader its Complete.
	coverageHeader = "Fairlead-Coverage"
	completeHeader = "Fairlead-Complete"
	// maxHeaderGaps limits the size of coverageHeader.
	maxHeaderGaps = 10
)

var exportHeaders = []routes.Param{
	{Name: completeHeader, Type: false, Description: "Whether the file covers the whole selection."},
	{Name: coverageHeader, Type: "", Description: "The `Coverage` as percent-encoded JSON, with at most ten gaps."},
}

// CoverageReporter is a [Backend] that can say what its message history lacks.
type CoverageReporter interface {
	// Coverage returns what an answer to the filter would lack now.
	Coverage(ctx context.Context, f MessageFilter) (*apitypes.Coverage, error)
}

// csvExport describes one exported file.
type csvExport struct {
	name    string
	columns []string
	// coverage returns what the file would lack now.
	coverage coverageFunc
	// rows calls write for each row, and returns write's first error.
	rows func(ctx context.Context, write func([]string) error) error
}

// streamCSV sends an export as the response.
func (s *Server) streamCSV(w http.ResponseWriter, r *http.Request, e csvExport) {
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
	body := &csvResponse{w: w, name: e.name}
	switch err := s.writeCSV(ctx, body, e); {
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

// writeCSV writes the rows with a last column that says whether the file is complete. That column's heading
// names the gaps, so that they are stated even without rows, and no row is anything but data.
func (s *Server) writeCSV(ctx context.Context, to *csvResponse, e csvExport) (err error) {
	began := time.Now()
	if to.coverage, err = e.coverage(ctx); err != nil {
		return err
	}
	heading, mark := "coverage", "complete"
	if !to.coverage.Complete {
		heading, mark = csvText("coverage (INCOMPLETE: "+to.coverage.Summary()+")"), "incomplete"
	}
	out := csv.NewWriter(to)
	out.UseCRLF = true
	if err := out.Write(slices.Concat(e.columns, []string{heading})); err != nil {
		return err
	}
	err = e.rows(ctx, func(row []string) error {
		for i := range row {
			row[i] = csvText(row[i])
		}
		return out.Write(append(row, mark))
	})
	if err != nil {
		return err
	}
	now, err := e.coverage(ctx)
	if err != nil {
		return err
	}
	if hasShrunk(to.coverage, now, time.Since(began)) {
		return Unavailable("the history changed during the export: %s; run it again", now.Summary())
	}
	out.Flush()
	return out.Error()
}

type coverageFunc func(context.Context) (*apitypes.Coverage, error)

func (s *Server) historyCoverage(f MessageFilter) coverageFunc {
	return func(ctx context.Context) (*apitypes.Coverage, error) {
		if reporter, ok := s.backend.(CoverageReporter); ok && f.History {
			return reporter.Coverage(ctx, f)
		}
		return &apitypes.Coverage{Complete: true}, nil
	}
}

// hasShrunk reports whether the coverage that an export has stated is no longer true. A full history's
// start moves with the clock.
func hasShrunk(stated, now *apitypes.Coverage, elapsed time.Duration) bool {
	if now.Complete || stated.Complete {
		return !now.Complete
	}
	for _, node := range now.MissingNodes {
		if !slices.Contains(stated.MissingNodes, node) {
			return true
		}
	}
	if now.Since == nil || stated.Since == nil {
		return now.Since != nil
	}
	return now.Since.Sub(*stated.Since) > elapsed+time.Minute
}

// csvResponse sends the headers with the first write, so that an early error can be reported.
type csvResponse struct {
	w        http.ResponseWriter
	name     string
	coverage *apitypes.Coverage
	started  bool
}

func (c *csvResponse) Write(b []byte) (int, error) {
	_ = http.NewResponseController(c.w).SetWriteDeadline(time.Now().Add(contentPause))
	if !c.started {
		c.started = true
		c.setHeaders()
		if _, err := io.WriteString(c.w, byteOrderMark); err != nil {
			return 0, err
		}
	}
	return c.w.Write(b)
}

func (c *csvResponse) setHeaders() {
	brief := *c.coverage
	brief.Gaps = brief.Gaps[:min(len(brief.Gaps), maxHeaderGaps)]
	brief.Notes = brief.Notes[:min(len(brief.Notes), maxHeaderGaps)]
	data, _ := json.Marshal(brief) // its types cannot fail
	h := c.w.Header()
	h.Set("Content-Type", "text/csv; charset=utf-8")
	h.Set("Content-Disposition", disposition(c.name+".csv"))
	h.Set(completeHeader, strconv.FormatBool(brief.Complete))
	h.Set(coverageHeader, url.PathEscape(string(data)))
}

func csvTime(t *time.Time) string {
	if t == nil || t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02T15:04:05.000Z")
}

// csvText makes untrusted text safe for a spreadsheet and a terminal. Control characters become spaces.
func csvText(text string) string {
	return formula.Escape(strings.Map(func(r rune) rune { // invalid UTF-8 becomes U+FFFD
		if unicode.IsControl(r) || unicode.In(r, unicode.Zl, unicode.Zp, unicode.Bidi_Control) {
			return ' '
		}
		return r
	}, text))
}

// Export is a CSV file that a node is sending. The caller must close it. Reading fails if it is cut off.
type Export struct {
	io.ReadCloser
	// Coverage is nil if a proxy dropped its header.
	Coverage *apitypes.Coverage
}

func (c *Client) export(ctx context.Context, target string) (*Export, error) {
	resp, err := c.send(ctx, http.MethodGet, target, "text/csv", nil) //nolint:bodyclose // the caller closes the Export
	if err != nil {
		return nil, err
	}
	e := &Export{ReadCloser: resp.Body}
	if text, err := url.PathUnescape(resp.Header.Get(coverageHeader)); err != nil || json.Unmarshal([]byte(text), &e.Coverage) != nil {
		e.Coverage = nil
	}
	return e, nil
}

// exportName returns a file name without its extension, such as deliveries_erp_2026-03-01_2026-03-31.
// Both days are included.
func exportName(kind string, f MessageFilter) string {
	parts := []string{kind, f.Application, f.Location, f.Port, f.State}
	if !f.Since.IsZero() {
		parts = append(parts, f.Since.Format(time.DateOnly))
	} else if !f.Until.IsZero() {
		parts = append(parts, "until")
	}
	if !f.Until.IsZero() {
		parts = append(parts, f.Until.Add(-time.Nanosecond).Format(time.DateOnly))
	}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "_")
}
