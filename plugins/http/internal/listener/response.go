package listener

import (
	"net/http"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/fairlead-io/fairlead/sdk"
)

// problemOf maps the outcomes other than Accepted to their responses.
var problemOf = map[sdk.Outcome]*problem{
	sdk.Rejected: problemRejected, sdk.Unavailable: problemUnavailable, sdk.Conflict: problemKeyReused,
	sdk.InProgress: problemInProgress, sdk.Undecided: problemUndecided,
}

// respond writes the response for the runtime's answer.
func (l *location) respond(w http.ResponseWriter, a sdk.Answer) {
	if a.MessageID != "" {
		w.Header().Set("Fairlead-Message-Id", a.MessageID)
	}
	reason := ""
	if l.p.ErrorDetails {
		reason = a.Reason
	}
	status := replyStatus(a)
	switch {
	case status != 0:
		l.reply(w, status, a.Response)
	case a.Outcome != sdk.Accepted:
		problemOf[a.Outcome].write(w, reason)
	case a.Response != nil:
		// The message has arrived, so an error status would invite a duplicate. A 200 would pass for an
		// empty reply.
		w.Header().Set("Fairlead-Reply", "lost")
		w.WriteHeader(http.StatusAccepted)
	default:
		w.WriteHeader(l.p.AcceptedStatus) // without a body, which one-way SOAP clients would try to parse
	}
}

// replyStatus returns the status with which the reply port's response is passed on, or 0 if it is not.
// A rejected message never gets a status of success, although some SOAP servers send faults with 200.
func replyStatus(a sdk.Answer) int {
	if a.Response == nil || a.Response.Lost != "" {
		return 0
	}
	status, _ := strconv.Atoi(a.Response.Context["http.status"])
	switch {
	case a.Outcome == sdk.Accepted && status >= 200 && status <= 599, a.Outcome == sdk.Rejected && status >= 400 && status <= 599:
		return status
	case a.Outcome == sdk.Accepted:
		return http.StatusOK
	case a.Outcome == sdk.Rejected && status/100 == 2 && len(a.Response.Body) > 0:
		return http.StatusInternalServerError
	}
	return 0
}

func (l *location) reply(w http.ResponseWriter, status int, r *sdk.Response) {
	h := w.Header()
	for property, value := range r.Context {
		if name, ok := strings.CutPrefix(property, "http.header."); ok && l.passesOn(name) && httpguts.ValidHeaderFieldValue(value) {
			h.Set(name, value)
		}
	}
	h["Content-Type"] = nil // keeps net/http from guessing
	if r.ContentType != "" && httpguts.ValidHeaderFieldValue(r.ContentType) {
		h.Set("Content-Type", r.ContentType)
	}
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Content-Length", strconv.Itoa(len(r.Body)))
	w.WriteHeader(status)
	_, _ = w.Write(r.Body) // a caller that misses the reply repeats the request
}

func (l *location) passesOn(header string) bool {
	for _, allowed := range l.p.ReplyHeaders {
		if strings.EqualFold(header, allowed) {
			return true
		}
	}
	return strings.EqualFold(header, "Content-Encoding")
}
