package apitypes

import (
	"fmt"
	"net/http"
	"strings"
)

// Problem types. Scripts should branch on these; a problem's other fields are for display.
const (
	TypeNotFound = "urn:fairlead:problem:not-found"
	TypeNoQuorum = "urn:fairlead:problem:no-quorum"
	TypeInvalid  = "urn:fairlead:problem:invalid"
	TypeConflict = "urn:fairlead:problem:conflict"
	TypeTimeout  = "urn:fairlead:problem:timeout"
	TypeRefused  = "urn:fairlead:problem:refused"
	TypeInternal = "urn:fairlead:problem:internal"
)

// Problem is an API error: RFC 9457 problem details, extended with validation findings. It
// must not contain secrets.
type Problem struct {
	// Type is TypeInvalid, TypeRefused, TypeNotFound, TypeConflict, TypeNoQuorum, TypeTimeout or
	// TypeInternal, or "about:blank" if Status is sufficient.
	Type  string `json:"type"`
	Title string `json:"title"`
	// Status is the HTTP status.
	Status int `json:"status"`
	// Detail explains what is wrong and what to do.
	Detail string `json:"detail,omitempty"`
	// Findings are validation messages, each with its position in the file.
	Findings []string `json:"findings,omitempty"`
}

// Error returns the detail, or the title if there is no detail, followed by the findings, one
// per line.
func (p *Problem) Error() string {
	text := p.Detail
	if text == "" {
		text = p.Title
	}
	if len(p.Findings) == 0 {
		return text
	}
	return text + ":\n" + strings.Join(p.Findings, "\n")
}

// NotFound reports that a host, adapter or other object does not exist.
func NotFound(format string, args ...any) *Problem {
	return newProblem(TypeNotFound, "not found", http.StatusNotFound, format, args)
}

// Unavailable reports that the cluster has no quorum or no leader. The same request may succeed
// later or on another node.
func Unavailable(format string, args ...any) *Problem {
	return newProblem(TypeNoQuorum, "cluster unavailable", http.StatusServiceUnavailable, format, args)
}

// Conflict reports that the request is well formed but impossible in the current state, such as
// moving a host to a node that cannot own it.
func Conflict(format string, args ...any) *Problem {
	return newProblem(TypeConflict, "conflict", http.StatusConflict, format, args)
}

// TimedOut reports that the operation did not finish in time. The detail should say how far it
// got and whether it continues.
func TimedOut(format string, args ...any) *Problem {
	return newProblem(TypeTimeout, "timed out", http.StatusGatewayTimeout, format, args)
}

// Invalid reports invalid input, and that nothing was changed. Each finding is one line with a
// position and a problem.
func Invalid(findings ...string) *Problem { return InvalidOf(len(findings), findings...) }

// InvalidOf is like Invalid, with an explicit number of problems. That can differ from the
// number of findings, because the list may be truncated or include warnings.
func InvalidOf(problems int, findings ...string) *Problem {
	noun := "problems"
	if problems == 1 {
		noun = "problem"
	}
	p := newProblem(TypeInvalid, "invalid input", http.StatusUnprocessableEntity, "the input has %d %s", []any{problems, noun})
	p.Findings = findings
	return p
}

// BadRequest reports that the request is malformed.
func BadRequest(format string, args ...any) *Problem {
	return newProblem(TypeInvalid, "bad request", http.StatusBadRequest, format, args)
}

func newProblem(kind, title string, status int, format string, args []any) *Problem {
	return &Problem{Type: kind, Title: title, Status: status, Detail: fmt.Sprintf(format, args...)}
}
