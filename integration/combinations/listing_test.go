//go:build linux

package combinations

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"sync"
)

const (
	// polledAPI starts the name of a place that the http-poll adapter reads.
	polledAPI = "api"
	pageSize  = 5
	// pageStep is the moment before a listing sends a page.
	pageStep = "PAGE"
)

// pagings are the ways to page through a listing.
var pagings = []tree{
	{"by": "link"},
	{"by": "next_url", "next": "next"},
	{"by": "cursor", "parameter": "after", "next": "cursor"},
	{"by": "cursor", "parameter": "after", "from_record": "id", "more": "more"},
	{"by": "offset", "parameter": "offset"},
	{"by": "page", "parameter": "page"},
}

// record is an input in a listing. Its ID is the input's name, so newer records sort last.
type record struct {
	ID   string `json:"id"`
	Line string `json:"line"`
}

// lineOf returns the line in a record or an HL7 message, and any other data unchanged.
func lineOf(data []byte) []byte {
	if r := (record{}); bytes.HasPrefix(data, []byte("{")) && json.Unmarshal(data, &r) == nil {
		return []byte(r.Line)
	}
	return withoutHL7(withoutStamps(data))
}

// listing is an HTTP API that lists its records in pages, oldest first and with ETags.
type listing struct {
	*tcpServer

	mu      sync.Mutex
	records []record
}

func newListing(onStep func(string)) (l *listing, err error) {
	l = &listing{records: []record{}}
	l.tcpServer, err = newTCPServer(func(_ context.Context, conn net.Conn) {
		for r := bufio.NewReader(conn); ; {
			q, err := http.ReadRequest(r)
			if err != nil {
				return
			}
			w := httptest.NewRecorder()
			l.ServeHTTP(w, q)
			onStep(pageStep)
			if w.Result().Write(conn) != nil {
				return
			}
		}
	})
	return l, err
}

func (l *listing) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	l.mu.Lock()
	defer l.mu.Unlock()
	start, _ := strconv.Atoi(q.FormValue("offset"))
	if page, err := strconv.Atoi(q.FormValue("page")); err == nil {
		start = (page - 1) * pageSize
	}
	for start < len(l.records) && l.records[start].ID <= q.FormValue("after") {
		start++
	}
	rest := l.records[min(start, len(l.records)):]
	page := tree{"data": rest[:min(pageSize, len(rest))], "more": len(rest) > pageSize}
	if len(rest) > pageSize {
		last := rest[pageSize-1].ID
		page["cursor"], page["next"] = last, requestPath+"?after="+last
		w.Header().Set("Link", fmt.Sprintf(`<%s>; rel="next"`, page["next"]))
	}
	body, _ := json.Marshal(page)
	tag := fmt.Sprintf(`"%x"`, sha256.Sum256(body))
	w.Header().Set("ETag", tag)
	w.Header().Set("Content-Type", "application/json")
	if q.Header.Get("If-None-Match") == tag {
		w.Header().Set("Content-Length", "0") // without a length, Response.Write asks to close the connection
		w.WriteHeader(http.StatusNotModified)
		return
	}
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.Write(body)
}

func (l *listing) put(inputs []*input, _ bool) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, in := range inputs {
		l.records = append(l.records, record{in.name, string(in.content())})
	}
	return nil
}

func (l *listing) present() (map[int]bool, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	found := map[int]bool{}
	for _, r := range l.records {
		found[numberOf([]byte(r.Line))] = true
	}
	return found, nil
}

// purge deletes a listing's oldest delivered records, which moves the others to earlier pages.
func (r *run) purge(e event) error {
	l, ok := r.world.places[e.At].(*listing)
	if !ok {
		return nil
	}
	v, err := r.observe()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.records = slices.DeleteFunc(l.records, func(old record) bool {
		in := r.inputs[numberOf([]byte(old.Line))-1]
		if in.replaced = e.Count > 0 && r.delivered(in) && !v.lists(in); in.replaced {
			e.Count--
		}
		return in.replaced
	})
	return err
}
