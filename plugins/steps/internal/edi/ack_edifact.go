package edi

import (
	"strconv"
	"strings"
)

const (
	lowestEDIFACTControl = 1e13
	// Action codes (data element 0083). A rejection includes all lower levels.
	actionRejected     = "4"
	actionAcknowledged = "7"
)

// syntaxCodes are the values of data element 0085.
var syntaxCodes = map[fault]string{missingTrailer: "13", malformed: "18", wrongControl: "28", wrongCount: "29"}

// writeCONTRL writes a CONTRL message in the interchange's syntax version.
func (w *ackWriter) writeCONTRL() {
	r, unb := w.report, w.report.header
	date, kind := "060102", "CONTRL:D:3:UN"
	switch unb.rawValue(Field{element: 1, component: 2}) {
	case "1", "2":
		kind = "CONTRL:2:2:UN"
	case "4":
		date, kind = "20060102", "CONTRL:4:1:UN"
	}
	colon, control := unb.separators.component, w.control(unb.written(5), lowestEDIFACTControl)
	w.content = append(w.content, r.una...)
	w.segment("UNB", unb.written(1), unb.written(3), unb.written(2), w.time.Format(date)+colon+w.time.Format("1504"), control,
		"", "", "", "", "", unb.written(11))
	start := w.segments
	w.segment("UNH", "1", strings.ReplaceAll(kind, ":", colon))
	if w.respond(faultOf(r.Problem), "UNZ", "UCI", unb.written(5), unb.written(2), unb.written(3)) {
		for i, g := range r.groups {
			ung := g.header
			if len(g.messages) == 0 || i > 0 && !w.respond(faultOf(g.problem), "UNE", "UCF", ung.written(5), ung.written(2), ung.written(3)) {
				continue
			}
			for _, m := range g.messages {
				w.respond(m.fault, "UNT", "UCM", m.control, m.kind)
			}
		}
	}
	w.segment("UNT", strconv.Itoa(w.segments-start+1), "1")
	w.segment("UNZ", "1", control)
}

// respond writes the response for one level, and reports whether that level is accepted.
func (w *ackWriter) respond(f fault, trailer string, elements ...string) bool {
	switch f {
	case noFault:
		w.segment(append(elements, actionAcknowledged)...)
	case malformed:
		w.segment(append(elements, actionRejected, syntaxCodes[f])...)
	default:
		w.segment(append(elements, actionRejected, syntaxCodes[f], trailer)...)
	}
	return f == noFault
}
