package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// shownMessages is the maximum number of messages per page.
const shownMessages = 200

// search holds the inputs and results of the message search form.
type search struct {
	Text, Sender, State, Location, Notice, Since, Until string
	History                                             bool

	Messages []api.Message
	States   []string
	Notices  []string
	Ports    []string
	// The page shows messages First to Last of Total, counted from 1. Truncated is true if even
	// more match.
	First, Last, Total int
	Truncated          bool
	// Newer and Older link to the adjacent pages, if any.
	Newer, Older string
}

// times lists the accepted time layouts: those of a browser's input field, and RFC 3339.
var times = []string{"2006-01-02T15:04", "2006-01-02T15:04:05", time.RFC3339}

// timeIn parses a time, in UTC by default. It returns the zero time for an empty string.
func timeIn(text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	for _, layout := range times {
		if t, err := time.ParseInLocation(layout, text, time.UTC); err == nil {
			return t, nil
		}
	}
	return time.Time{}, api.BadRequest("%q is not a valid time; use the form 2026-03-29T01:30", text)
}

// filter builds a filter from the form. Its inputs are literal text, not CEL.
func (s *search) filter() (f api.MessageFilter, err error) {
	f = api.MessageFilter{State: s.State, Location: s.Location, Notice: s.Notice, History: s.History, Limit: api.MaxMessages}
	if f.Since, err = timeIn(s.Since); err != nil {
		return f, err
	}
	if f.Until, err = timeIn(s.Until); err != nil {
		return f, err
	}
	var conditions []string
	if s.Text != "" {
		conditions = append(conditions, fmt.Sprintf("(name.contains(%[1]s) || key.contains(%[1]s) || context.exists(k, context[k].contains(%[1]s)))", quoted(s.Text)))
	}
	if s.Sender != "" {
		conditions = append(conditions, fmt.Sprintf(`(location.contains(%[1]s) || context.exists(k, (k.endsWith(".from") || k == "mail.header.Reply-To") && context[k].contains(%[1]s)))`, quoted(s.Sender)))
	}
	f.Where = strings.Join(conditions, " && ")
	m, err := f.Matcher()
	if err != nil {
		return f, err
	}
	return m.Filter, nil
}

// quoted returns text as a CEL string literal, which has the same syntax as in JSON.
func quoted(text string) string {
	data, _ := json.Marshal(text) // cannot fail for a string
	return string(data)
}

func (p *pages) messages(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	found := search{
		Text: q.Get("text"), Sender: q.Get("sender"), State: q.Get("state"), Location: q.Get("location"), Since: q.Get("since"), Until: q.Get("until"),
		History: q.Get("history") != "", States: api.MessageStates, Notice: q.Get("notice"), Notices: api.NoticeKinds,
	}
	f, err := found.filter()
	if err == nil {
		var list *api.MessageList
		if list, err = p.backend.Messages(r.Context(), f); err == nil {
			found.paginate(q, list)
		}
	}
	found.Ports = p.ports(r)
	p.show(w, r, "messages", view{Title: "Messages", Content: found}, err)
}

// paginate selects one page of messages, newest first.
func (s *search) paginate(q url.Values, list *api.MessageList) {
	all := list.Messages
	slices.Reverse(all)
	s.Total, s.Truncated = len(all), list.Truncated
	page, _ := strconv.Atoi(q.Get("page")) // an invalid number means the first page
	page = max(0, min(page, (len(all)-1)/shownMessages))
	first := page * shownMessages
	last := min(first+shownMessages, len(all))
	s.Messages = all[first:last]
	s.First, s.Last = min(first+1, last), last
	link := func(page int) string {
		q.Set("page", strconv.Itoa(page))
		return "/messages?" + q.Encode()
	}
	if page > 0 {
		s.Newer = link(page - 1)
	}
	if last < len(all) {
		s.Older = link(page + 1)
	}
}

// ports returns the names of the send ports that messages can be redirected to.
func (p *pages) ports(r *http.Request) (names []string) {
	s, err := p.backend.Status(r.Context())
	if err != nil {
		return nil // render the page without them
	}
	for _, port := range s.SendPorts {
		names = append(names, port.Name)
	}
	return names
}

// message is a message with the send ports that it can be redirected to.
type message struct {
	*api.Message

	Ports []string
}

func (p *pages) message(w http.ResponseWriter, r *http.Request) {
	m, err := p.backend.Message(r.Context(), r.PathValue("id"))
	p.show(w, r, "message", view{Title: "Message", Content: message{m, p.ports(r)}}, err)
}
