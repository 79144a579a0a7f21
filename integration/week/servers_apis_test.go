//go:build linux

package week

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// A dialect describes a web API that lists records in the order of their last change.
type dialect struct {
	// record is a format for a record's number, tag and time of change.
	record string
	// secret is the property with the credential.
	secret string
	// appendOnly means that records never change.
	appendOnly bool
	write      func(http.ResponseWriter, page)
}

// A page is one response of a listing.
type page struct {
	records []json.RawMessage
	more    bool
	// cursor and link each continue after the page.
	cursor, link string
}

const pageSize = 8

var shopAPI = dialect{
	record: `{"id":%[1]d,"total":%[2]s}`, secret: "token", appendOnly: true,
	write: func(w http.ResponseWriter, p page) {
		body := object{"orders": p.records}
		if p.more {
			body["next"] = p.link
		}
		json.NewEncoder(w).Encode(body)
	},
}

var githubAPI = dialect{
	record: `{"number":%d,"title":%q,"updated_at":%q}`, secret: "token",
	write: func(w http.ResponseWriter, p page) {
		if p.more {
			w.Header().Set("Link", "<"+p.link+`>; rel="next"`)
		}
		json.NewEncoder(w).Encode(p.records)
	},
}

var shopifyAPI = dialect{
	record: `{"legacyResourceId":"%d","name":%q,"updatedAt":%q}`, secret: "headers",
	write: func(w http.ResponseWriter, p page) {
		orders := object{"nodes": p.records, "pageInfo": object{"hasNextPage": p.more, "endCursor": p.cursor}}
		json.NewEncoder(w).Encode(object{"data": object{"orders": orders}})
	},
}

var graphAPI = dialect{
	record: `{"id":"%[1]d","displayName":%[2]q}`, secret: "client_secret",
	write: func(w http.ResponseWriter, p page) {
		link := "@odata.deltaLink"
		if p.more {
			link = "@odata.nextLink"
		}
		json.NewEncoder(w).Encode(object{"value": p.records, link: p.link})
	},
}

var salesforceAPI = dialect{
	record: `{"Id":"%d","Status":%q,"SystemModstamp":%q}`, secret: "client_secret",
	write: func(w http.ResponseWriter, p page) {
		body := object{"records": p.records, "done": !p.more}
		if p.more {
			body["nextRecordsUrl"] = p.link
		}
		json.NewEncoder(w).Encode(body)
	},
}

// journalAPI stands in for the cluster's own journal, whose records the oracle cannot predict.
var journalAPI = dialect{
	secret: "token", appendOnly: true,
	write: func(w http.ResponseWriter, p page) {
		json.NewEncoder(w).Encode(object{"chunks": p.records, "more": p.more, "next": "c:" + p.cursor})
	},
}

// These match a request's time filter and cursor, in its query or its body.
var (
	timestamp   = regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ`)
	afterCursor = regexp.MustCompile(`after\W+(?:c:)?(\d+)`)
)

func connectPolledAPI(t *testing.T, e *endpoint) {
	d := e.app.api
	var changes []*item // nil where a later change has replaced the record
	e.serve(t, func(w http.ResponseWriter, r *http.Request, body string) {
		password := e.service.password
		form, _ := url.ParseQuery(body)
		switch {
		case strings.HasSuffix(r.URL.Path, "/token") && form.Get("client_secret") == password:
			json.NewEncoder(w).Encode(object{"access_token": password, "token_type": "Bearer", "expires_in": 3600})
		case r.Header.Get("Authorization") == "Bearer "+password, r.Header.Get("X-Shopify-Access-Token") == password:
			d.write(w, listChanges(changes, r, body))
		default:
			http.Error(w, `{"error":"invalid_client"}`, http.StatusUnauthorized)
		}
	})
	e.useSecret(d.secret, firstPassword)
	e.changePassword = e.service.changePassword
	e.versions = !d.appendOnly
	e.put = func(it *item) error {
		e.service.mu.Lock()
		defer e.service.mu.Unlock()
		for i, old := range changes {
			if old != nil && old.record == it.record {
				changes[i] = nil
			}
		}
		changes = append(changes, it)
		return nil
	}
}

func listChanges(changes []*item, r *http.Request, body string) page {
	query := r.URL.Query()
	request := fmt.Sprint(query, body)
	since, next := timestamp.FindString(request), 0
	if match := afterCursor.FindStringSubmatch(request); match != nil {
		next, _ = strconv.Atoi(match[1])
	}
	p := page{records: []json.RawMessage{}}
	for ; next < len(changes) && len(p.records) < pageSize; next++ {
		if it := changes[next]; it != nil && timestamp.FindString(it.content) >= since {
			p.records = append(p.records, json.RawMessage(it.content))
		}
	}
	p.more, p.cursor = next < len(changes), strconv.Itoa(next)
	query.Set("after", p.cursor)
	p.link = "https://" + r.Host + r.URL.Path + "?" + query.Encode()
	return p
}
