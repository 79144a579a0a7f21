package api

import (
	"net/url"
	"strconv"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/timetext"
)

const (
	// minShortID is the minimum length of an ID prefix.
	minShortID = 8
	// fullIDLength is the length of a complete ID.
	fullIDLength = 36
)

// queryOf encodes the filter as URL query parameters.
func queryOf(f MessageFilter) url.Values {
	q := url.Values{}
	for name, v := range map[string]string{"text": f.Text, "search": f.Search, "state": f.State, "outcome": f.Outcome, "application": f.Application, "location": f.Location, "port": f.Port, "notice": f.Notice, "id": f.ID, "where": f.Where, "sha256": f.SHA256, "cause": f.Cause} {
		if v != "" {
			q.Set(name, v)
		}
	}
	for name, at := range map[string]time.Time{"since": f.Since, "until": f.Until} {
		if !at.IsZero() {
			q.Set(name, at.Format(time.RFC3339Nano))
		}
	}
	if f.Limit != 0 {
		q.Set("limit", strconv.Itoa(f.Limit))
	}
	if f.History {
		q.Set("history", "1")
	}
	return q
}

// filterOf is the inverse of queryOf. An unknown parameter is an error, so that a typo does not
// select everything.
func filterOf(q url.Values) (f MessageFilter, err error) {
	for name, values := range q {
		v := values[len(values)-1]
		switch name {
		case "text":
			f.Text = v
		case "search":
			f.Search = v
		case "sha256":
			f.SHA256 = v
		case "state":
			f.State = v
		case "outcome":
			f.Outcome = v
		case "application":
			f.Application = v
		case "location":
			f.Location = v
		case "port":
			f.Port = v
		case "notice":
			f.Notice = v
		case "cause":
			f.Cause = v
		case "id":
			f.ID = v
		case "where":
			f.Where = v
		case "since":
			f.Since, err = timeOf(name, v)
		case "until":
			f.Until, err = timeOf(name, v)
		case "limit":
			if f.Limit, err = strconv.Atoi(v); err != nil || f.Limit < 1 {
				err = BadRequest("invalid limit=%q: must be between 1 and %d", v, MaxMessages)
			}
		case "history":
			if f.History, err = strconv.ParseBool(v); err != nil {
				err = BadRequest("invalid history=%q: must be 1 or 0", v)
			}
		default:
			err = BadRequest("unknown parameter %q; use one of text, state, location, port, notice, id, where, since, until, limit, history, application, search, outcome, sha256, cause", name)
		}
		if err != nil {
			return f, err
		}
	}
	return f, nil
}

func timeOf(name, v string) (time.Time, error) {
	at, ok := timetext.ParseZoned(v)
	if !ok {
		return at, BadRequest("invalid %s=%q: must be an RFC 3339 time, such as 2026-03-29T01:30:00Z, including its zone", name, v)
	}
	return at, nil
}
