package api

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// DeliveryExporter is a [Backend] that can list any number of deliveries.
type DeliveryExporter interface {
	// ExportDeliveries calls emit once for each matching delivery, latest first, and stops at emit's first error.
	ExportDeliveries(ctx context.Context, f apitypes.DeliveryFilter, emit func(*apitypes.Delivery) error) error
}

// DeliveryCoverageReporter is a [Backend] that can say what its export of deliveries lacks.
type DeliveryCoverageReporter interface {
	// DeliveryCoverage returns what an export with the filter would lack now. Call it before the export.
	DeliveryCoverage(ctx context.Context, f apitypes.DeliveryFilter) (*apitypes.Coverage, error)
}

var exportDeliveries = newRoute(routes.Route{
	Pattern: "GET /v1/deliveries/export", ID: "exportDeliveries", Role: RoleViewer, Access: routes.Filtered,
	Summary: "Export deliveries with their receipts, as CSV that is safe to open in a spreadsheet.",
	Details: "It has a row for each receipt, and for each port that has none. If the export fails after it has started, the connection is aborted.",
	Media:   []string{"text/csv"},
	Query:   apitypes.DeliveryFilter{},
	Headers: exportHeaders,
}, streaming((*Server).exportDeliveries))

func (s *Server) exportDeliveries(w http.ResponseWriter, r *http.Request) {
	if !s.allow(w, r, http.MethodGet) {
		return
	}
	exporter, ok := s.backend.(DeliveryExporter)
	if !ok {
		s.fail(w, r, NotFound("no such path %s", r.URL.Path))
		return
	}
	f, err := deliveryFilterOf(r.URL.Query())
	if err != nil {
		s.fail(w, r, err)
		return
	}
	rows := func(ctx context.Context, write func([]string) error) error {
		return exporter.ExportDeliveries(ctx, f, func(d *apitypes.Delivery) error { return write(deliveryRow(d)) })
	}
	coverage := s.historyCoverage(f.Messages())
	if reporter, ok := s.backend.(DeliveryCoverageReporter); ok {
		coverage = func(ctx context.Context) (*apitypes.Coverage, error) { return reporter.DeliveryCoverage(ctx, f) }
	}
	s.streamCSV(w, r, csvExport{name: exportName("deliveries", f.Messages()), columns: deliveryColumns, coverage: coverage, rows: rows})
}

func deliveryFilterOf(q url.Values) (apitypes.DeliveryFilter, error) {
	for name := range q {
		if !slices.Contains([]string{"application", "location", "port", "since", "until"}, name) {
			return apitypes.DeliveryFilter{}, BadRequest("unknown parameter %q; use one of application, location, port, since, until", name)
		}
	}
	f, err := filterOf(q)
	if err == nil {
		_, err = f.Matcher()
	}
	return apitypes.DeliveryFilter{Application: f.Application, Location: f.Location, Port: f.Port, Since: f.Since, Until: f.Until}, err
}

var deliveryColumns = []string{
	"time", "outcome", "port", "location", "name", "message", "received", "received_sha256",
	"address", "written", "size", "sha256", "attachments", "answer", "evidence", "repeat", "node", "deployment",
	"batch", "batch_message", "detail", "sender_receipt",
}

func deliveryRow(d *apitypes.Delivery) []string {
	m := d.Message
	r := cmp.Or(d.Receipt, &apitypes.DeliveryReceipt{})
	var received, size, repeat, deployment string
	var attachments []string
	if len(m.Parts) > 0 {
		received = m.Parts[0].SHA256
	}
	if len(r.Parts) > 0 {
		size = strconv.FormatInt(r.Body().Size, 10)
		for _, p := range r.Parts[1:] {
			attachments = append(attachments, p.SHA256)
		}
	}
	if r.Repeat {
		repeat = "possible duplicate"
	}
	if r.Deployment != 0 {
		deployment = strconv.FormatUint(r.Deployment, 10)
	}
	return []string{
		csvTime(&d.At), d.Port.Status(), d.Port.Port, m.Location, m.Name, m.ID, csvTime(m.Received), received,
		r.Address, r.Name, size, r.Body().SHA256, strings.Join(attachments, " "), r.Answer, r.Evidence, repeat, r.Node, deployment,
		d.Port.Batch, d.Port.BatchMessage, withLastError(withActor(deliveryDetail(d), d.By), d), m.SenderReceipt,
	}
}

func deliveryDetail(d *apitypes.Delivery) string {
	switch m := d.Message; {
	case m.Split:
		return "the whole of a split message; each part that was started has its own row"
	case d.Port.Detail != "":
		return d.Port.Detail
	case d.Receipt == nil:
		return m.Reason
	case m.ResendOf != "":
		return "resent copy of message " + m.ResendOf
	case m.Replaces != "":
		return "correction of message " + m.Replaces
	}
	return ""
}

// withActor adds the operator who has decided the outcome.
func withActor(detail, by string) string {
	if strings.HasSuffix(detail, by) {
		return detail
	}
	if node := strings.LastIndex(by, " on "); node > 0 && strings.HasSuffix(detail, "by "+by[:node]) {
		return detail + by[node:] // the history's step names the operator without the node
	}
	return strings.TrimPrefix(detail+"; by "+by, "; ")
}

// withLastError adds the last error of a port that has not confirmed the message. It may be the only
// record of the destination's answer.
func withLastError(detail string, d *apitypes.Delivery) string {
	var last string
	for _, a := range d.Message.Attempts {
		if a.Port == d.Port.Port {
			last = a.Error
		}
	}
	if d.Port.Outcome == apitypes.OutcomeDelivered || strings.Contains(detail, last) {
		return detail
	}
	return strings.TrimPrefix(detail+"; last error: "+last, "; ")
}

// DeliveryExport returns the matching deliveries as CSV.
func (c *Client) DeliveryExport(ctx context.Context, f apitypes.DeliveryFilter) (*Export, error) {
	return c.export(ctx, DeliveryExportURL(f))
}

// DeliveryExportURL returns the path and query that export the matching deliveries as CSV.
func DeliveryExportURL(f apitypes.DeliveryFilter) string {
	messages := f.Messages()
	messages.History = false // it is implied
	return exportDeliveries.path() + "?" + queryOf(messages).Encode()
}
