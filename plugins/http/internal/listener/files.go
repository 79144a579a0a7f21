package listener

import (
	"context"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// submitFiles submits a form's files in order, until one is neither accepted nor rejected. Each file
// has its own key, so a repeat of an interrupted request delivers only the missing ones.
func (l *location) submitFiles(in *incoming) (answers []sdk.Answer) {
	whole := l.newRequest(in)
	for name, value := range in.form.fields {
		whole.Context["http.form."+name] = value
	}
	whole.Context["http.file_count"] = strconv.Itoa(len(in.form.files))
	if l.p.UploadOrder {
		whole.Feed = in.feed()
	}
	deadline := time.Now().Add(whole.Timeout)
	for i := range in.form.files {
		request := fileRequest(in, whole, i)
		if request.Timeout = time.Until(deadline); request.Timeout <= 0 {
			return append(answers, sdk.Answer{Outcome: sdk.Unavailable, Reason: "the location's timeout expired before this file was submitted"})
		}
		a := l.Submit(context.WithoutCancel(in.Context()), request)
		if a.Response != nil && len(in.form.files) > 1 {
			a.Response = &sdk.Response{Lost: "one response cannot carry several replies"}
		}
		if answers = append(answers, a); a.Outcome != sdk.Accepted && a.Outcome != sdk.Rejected {
			break
		}
	}
	return answers
}

// fileRequest derives the request for a file from that of its form.
func fileRequest(in *incoming, r sdk.Request, index int) sdk.Request {
	f, number := in.form.files[index], strconv.Itoa(index+1)
	r.Context = maps.Clone(r.Context)
	maps.Copy(r.Context, map[string]string{"http.name": f.name, "http.file_field": f.field, "http.file_number": number, "http.header.content-type": f.contentType})
	setRecord(&r)
	r.Size, r.Open = f.size, opener(f.name, f.contentType, io.NewSectionReader(in.body.reader(), f.offset, f.size))
	// The first file keeps the plain key, so that any reuse of it conflicts. No caller can choose the
	// other keys, because they are not ASCII.
	if r.Key != "" && index > 0 {
		r.Key += "·" + number
	}
	return r
}

// fileResult reports what happened to one file of a form.
type fileResult struct {
	Name string `json:"name"`
	// Result is accepted, not_attempted or the code of a problem.
	Result    string `json:"result"`
	MessageID string `json:"message_id,omitempty"`
	Reason    string `json:"reason,omitempty"`
}

// respondToFiles answers with success only if every file was accepted.
func (l *location) respondToFiles(w http.ResponseWriter, in *incoming, answers []sdk.Answer) {
	if len(in.form.files) == 1 {
		l.respond(w, in.Request, answers[0])
		return
	}
	results, accepted, status := make([]fileResult, len(in.form.files)), 0, l.p.AcceptedStatus
	for i, f := range in.form.files {
		results[i] = fileResult{Name: f.name, Result: "not_attempted"}
	}
	for i, a := range answers {
		results[i].Result, results[i].MessageID = "accepted", a.MessageID
		if a.Outcome == sdk.Accepted {
			accepted++
		} else if results[i].Result = problemFor(a).code; l.p.ErrorDetails {
			results[i].Reason = a.Reason
		}
		if a.Response != nil {
			w.Header().Set("Fairlead-Reply", "lost")
			status = http.StatusAccepted
		}
	}
	if accepted < len(results) {
		formProblem(answers).write(w, in.Request, "", results...)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]any{"files": results})
}

// formProblem never reports that a request had no effect if some of its files may have arrived.
func formProblem(answers []sdk.Answer) *problem {
	last := answers[len(answers)-1].Outcome
	someArrived := slices.ContainsFunc(answers, func(a sdk.Answer) bool { return a.Outcome == sdk.Accepted || a.Partial })
	switch {
	case !someArrived || last == sdk.InProgress || last == sdk.Conflict:
		return problemOf[last]
	case last == sdk.Accepted || last == sdk.Rejected:
		return problemPartlyRejected
	}
	return problemUndecided
}
