package listener

import (
	"cmp"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/fairlead-io/fairlead/plugins/internal/httpserver"
	"github.com/fairlead-io/fairlead/sdk"
)

// bytesPerTimeout is how much of a reply the caller must read within each httpserver.WriteTimeout.
const bytesPerTimeout = 1 << 20

// replyStatus returns the status with which the reply port's response is passed on, or 0 if it is not.
// A failed message never gets a status of success, although some SOAP servers send faults with 200.
func replyStatus(a sdk.Answer) int {
	if a.Response == nil || a.Response.Lost != "" {
		return 0
	}
	status, _ := strconv.Atoi(a.Response.Context["http.status"])
	hasBody := a.Response.Reader().Size() > 0
	switch {
	case a.Outcome == sdk.Accepted && status == http.StatusNoContent && hasBody: // response steps have added it
		return http.StatusOK
	case a.Outcome == sdk.Accepted && status >= 200 && status <= 599:
		return status
	case a.Outcome == sdk.Accepted:
		return http.StatusOK
	case a.Outcome != sdk.Rejected && a.Outcome != sdk.Unavailable:
	case status >= 400 && status <= 599, a.Outcome == sdk.Rejected && isRelayedRedirect(status):
		return status
	case a.Outcome == sdk.Rejected && status/100 == 2 && hasBody:
		return http.StatusInternalServerError
	case status == 0 && hasBody: // another protocol's answer, such as an HL7 ACK
		return problemOf[a.Outcome].status
	}
	return 0
}

// isRelayedRedirect excludes 302, which often leads to a login page that would pass for a success.
func isRelayedRedirect(status int) bool { return status/100 == 3 && status != http.StatusFound }

// recordedError returns the status of a failed or redirected request whose response is lost, or 0.
func recordedError(a sdk.Answer) int {
	if a.Response == nil || a.Response.Lost == "" {
		return 0
	}
	if status, _ := strconv.Atoi(a.Response.Summary["http.status"]); status >= 400 && status <= 599 || isRelayedRedirect(status) && a.Outcome == sdk.Rejected {
		return status
	}
	return 0
}

// problemFor returns the response to a request that has failed without a reply to pass on.
func problemFor(a sdk.Answer) *problem {
	p := *problemOf[a.Outcome]
	if a.Outcome != sdk.Rejected {
		return &p
	}
	if p.status = cmp.Or(recordedError(a), p.status); a.Partial {
		p.code, p.detail = "partly_rejected", "The message was rejected, but some destinations may have processed all or part of it."
	}
	return &p
}

// writeBody ignores errors, because a caller that misses the reply repeats the request.
func writeBody(w http.ResponseWriter, body *io.SectionReader) {
	buf := make([]byte, min(body.Size(), 64<<10))
	for left := body.Size(); left > 0; left -= bytesPerTimeout {
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(httpserver.WriteTimeout))
		// The wrapper hides ReadFrom, which would allocate a buffer for every call.
		if _, err := io.CopyBuffer(struct{ io.Writer }{w}, io.LimitReader(body, bytesPerTimeout), buf); err != nil {
			return
		}
	}
}
