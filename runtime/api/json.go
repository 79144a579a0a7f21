package api

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// list turns a nil slice into an empty one, so that it encodes as [] instead of null.
func list[T any](v []T, err error) (any, error) {
	return orEmpty(v), err
}

func orEmpty[T any](v []T) []T {
	if v == nil {
		return []T{}
	}
	return v
}

// decode reads a JSON body of at most limit bytes. Unknown fields are errors, so that a typo is
// not silently ignored.
func decode(r *http.Request, limit int64, into any) error {
	d := json.NewDecoder(http.MaxBytesReader(nil, r.Body, limit))
	d.DisallowUnknownFields()
	err := d.Decode(into)
	if err == nil {
		if _, err = d.Token(); errors.Is(err, io.EOF) {
			return nil
		}
		return BadRequest("the body has more than one JSON value")
	}
	var revoked *Problem
	if errors.As(err, &revoked) {
		return revoked
	}
	var large *http.MaxBytesError
	if errors.As(err, &large) {
		return tooLarge(limit)
	}
	if invalid, ok := errors.AsType[*time.ParseError](err); ok {
		return BadRequest("invalid JSON body: %.60q must be an RFC 3339 time, such as 2026-03-29T01:30:00+01:00", invalid.Value)
	}
	return BadRequest("invalid JSON body: %v", err)
}

// decodeOptional reads a small JSON body, if the request has one.
func decodeOptional(r *http.Request, into any) error {
	if r.ContentLength == 0 {
		return nil
	}
	return decode(r, maxSmallBody, into)
}

func tooLarge(limit int64) *Problem {
	return problem(TypeInvalid, "too large", http.StatusRequestEntityTooLarge,
		"the body is larger than %s bytes", []any{strconv.FormatInt(limit, 10)})
}

// fail writes err as a problem. The details of errors other than *Problem go only to the log.
func (s *Server) fail(w http.ResponseWriter, r *http.Request, err error) {
	p := s.toProblem(r, err)
	if rec, ok := w.(*recorder); ok {
		rec.problem = p.Detail
	}
	if page := s.opts.Pages[routes.ErrorPage]; page != nil && followsLink(r) {
		failure := routes.Failure{Status: p.Status, Text: p.Error()}
		page(w, r.WithContext(routes.WithFailure(r.Context(), failure)))
		return
	}
	writeJSON(w, p.Status, "application/problem+json", p)
}

func (s *Server) toProblem(r *http.Request, err error) *Problem {
	var p *Problem
	switch {
	case errors.As(err, &p):
		return p
	case errors.Is(err, context.DeadlineExceeded) && r.Method == http.MethodGet:
		return TimedOut("the node is slow, and could not finish the request in time; check `fairlead status` and the node's load, or ask for less")
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return TimedOut("the request timed out on the node, but may still take effect; check `fairlead status`")
	default:
		s.log.Error("api request failed", "method", r.Method, "path", r.URL.Path, "error", err)
		return problem(TypeInternal, "internal error", http.StatusInternalServerError,
			"internal error; see the node's log for details", nil)
	}
}

// followsLink reports whether a browser will display the response. Accept cannot tell, because some
// HTTP libraries ask for HTML by default. Over plain HTTP, browsers send only the second header.
func followsLink(r *http.Request) bool {
	navigates := r.Header.Get("Sec-Fetch-Dest") == "document" || r.Header.Get("Upgrade-Insecure-Requests") == "1"
	return navigates && r.Method == http.MethodGet
}

func writeJSON(w http.ResponseWriter, status int, contentType string, v any) {
	data, err := json.Marshal(v)
	if err != nil {
		// This happens only if the backend returns a schema that is not valid JSON.
		http.Error(w, "internal error", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", contentType)
	w.WriteHeader(status)
	_, _ = w.Write(append(data, '\n'))
}
