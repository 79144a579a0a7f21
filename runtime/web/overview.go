package web

import (
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// overview is the status, with the alerts prepared for display.
type overview struct {
	*api.Status

	Needs []alert
	// Find is the search text for locations, ports and hosts. Hidden is the number that do not
	// match.
	Find   string
	Hidden int
}

// alert is an alert with the node that owns its host and the API request that resolves it.
type alert struct {
	api.Attention

	Owner string
	Post  string // empty if no single request resolves it
	Verb  string
	Page  string // link to details, if any
}

func (p *pages) overview(w http.ResponseWriter, r *http.Request) {
	s, err := p.backend.Status(r.Context())
	page := overview{Status: s}
	if err == nil {
		for _, a := range s.Attention {
			post, verb := requestOf(a.Order)
			if noticeIn.MatchString(a.Order) {
				post, verb = "/v1/ports/"+url.PathEscape(a.Name)+"/"+api.PortAcknowledge, api.PortAcknowledge
			}
			page.Needs = append(page.Needs, alert{a, ownerOf(s, a), post, verb, pageOf(a)})
		}
		page.search(r.URL.Query().Get("find"))
	}
	p.show(w, r, "overview", view{Title: "Overview", Content: page}, err)
}

// search keeps only the locations, ports and hosts whose name, state, node or last error
// contains the text.
func (o *overview) search(text string) {
	if o.Find = strings.TrimSpace(text); o.Find == "" {
		return
	}
	s := *o.Status
	o.Status = &s
	all := len(s.ReceiveLocations) + len(s.SendPorts) + len(s.Hosts)
	lacks := func(texts ...string) bool {
		return !strings.Contains(strings.ToLower(strings.Join(texts, "\n")), strings.ToLower(o.Find))
	}
	s.ReceiveLocations = slices.DeleteFunc(slices.Clone(s.ReceiveLocations), func(l api.LocationStatus) bool {
		return lacks(l.Name, l.State, l.Host, l.Node, l.LastError, l.LastItem, l.Source)
	})
	s.SendPorts = slices.DeleteFunc(slices.Clone(s.SendPorts), func(p api.PortStatus) bool { return lacks(p.Name, p.State, p.Host, p.LastError) })
	s.Hosts = slices.DeleteFunc(slices.Clone(s.Hosts), func(h api.HostStatus) bool { return lacks(h.Name, h.Group, h.State, h.Owner, h.Reason) })
	o.Hidden = all - len(s.ReceiveLocations) - len(s.SendPorts) - len(s.Hosts)
}

var (
	stateIn  = regexp.MustCompile(`--state ([a-z-]+)`)
	noticeIn = regexp.MustCompile(`--notice ([a-z-]+)`)
)

// pageOf returns the page with details for an alert: the affected messages, or the location.
func pageOf(a api.Attention) string {
	switch notice := noticeIn.FindStringSubmatch(a.Order); {
	case notice != nil:
		return "/messages?notice=" + notice[1]
	case strings.HasPrefix(a.Order, "fairlead message list"):
		q := url.Values{"location": {a.Name}}
		if state := stateIn.FindStringSubmatch(a.Order); state != nil {
			q.Set("state", state[1])
		}
		return "/messages?" + q.Encode()
	case a.Kind == "location":
		return "/locations/" + url.PathEscape(a.Name)
	}
	return ""
}

// ownerOf returns the node that runs the alert's host, or "" if there is none.
func ownerOf(s *api.Status, a api.Attention) string {
	host := a.Name
	switch a.Kind {
	case "host":
	case "location":
		for _, l := range s.ReceiveLocations {
			if l.Name == a.Name {
				host = l.Host
			}
		}
	case "port":
		for _, port := range s.SendPorts {
			if port.Name == a.Name {
				host = port.Host
			}
		}
	default:
		return ""
	}
	for _, h := range s.Hosts {
		if h.Name == host {
			return h.Owner
		}
	}
	return ""
}

// simpleCommand matches commands that a single API request can replace.
var simpleCommand = regexp.MustCompile(`^fairlead (host|node|location|port) (start|uncordon|reset|poll) ([a-z0-9][a-z0-9-]*)$`)

func requestOf(command string) (path, verb string) {
	found := simpleCommand.FindStringSubmatch(command)
	if found == nil {
		return "", ""
	}
	action := found[2]
	if action == "uncordon" {
		action = api.NodeResume
	}
	return "/v1/" + found[1] + "s/" + found[3] + "/" + action, found[2]
}

func (p *pages) location(w http.ResponseWriter, r *http.Request) {
	s, err := p.backend.Status(r.Context())
	name := r.PathValue("name")
	var found *api.LocationStatus
	if err == nil {
		if i := slices.IndexFunc(s.ReceiveLocations, func(l api.LocationStatus) bool { return l.Name == name }); i >= 0 {
			found = &s.ReceiveLocations[i]
		} else {
			err = api.NotFound("no receive location %q is deployed", name)
		}
	}
	p.show(w, r, "location", view{Title: "Location " + name, Content: found}, err)
}
