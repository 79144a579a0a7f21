package poll

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/plugins/http/internal/send"
	"github.com/fairlead-io/fairlead/sdk"
)

// Values of paging.by.
const (
	byLink    = "link"
	byNextURL = "next_url"
	byCursor  = "cursor"
	byOffset  = "offset"
	byPage    = "page"
	byNone    = "none"
)

// inBody is a value of paging.in.
const inBody = "body"

// OData ends every page with one of these two links.
const (
	odataNext  = `["@odata.nextLink"]`
	odataDelta = `["@odata.deltaLink"]`
)

// paging maps between pages and their tokens. A token is a relative URL or the value of Parameter.
// With DeltaParameter, it is a query with both parameters. The first page's token is "".
type paging struct {
	By             string `json:"by" jsonschema:"required,enum=link,enum=next_url,enum=cursor,enum=offset,enum=page,enum=none" jsonschema_description:"link (the Link header), next_url (a URL in the body), cursor (a value in the body), offset (the number of records so far), page (a page number) or none (read only the first page)."`
	Next           string `json:"next,omitempty" jsonschema:"example=meta.next" jsonschema_description:"For next_url and cursor: JSON path of the next page's URL or cursor."`
	FromRecord     string `json:"from_record,omitempty" jsonschema:"example=id" jsonschema_description:"For cursor, instead of next: JSON path of the cursor in a page's last record."`
	Unique         bool   `json:"unique,omitempty" jsonschema_description:"With from_record: no two records have the same value, so none can be skipped at the end of a page. This is implied if from_record is the whole key."`
	Parameter      string `json:"parameter,omitempty" jsonschema_description:"For cursor, offset and page: query parameter that selects the page. Its value in url is the start; offsets otherwise start at 0 and pages at 1."`
	In             string `json:"in,omitempty" jsonschema:"enum=query,enum=body" jsonschema_description:"Where parameter goes. With body, parameter is a dotted path, such as variables.after. Default: query."`
	Delta          string `json:"delta,omitempty" jsonschema_description:"For next_url and cursor: JSON path of the URL or cursor that the last page gives for the next poll. It is stored in the cluster, and every change of a record is delivered."`
	DeltaParameter string `json:"delta_parameter,omitempty" jsonschema:"example=syncToken" jsonschema_description:"For cursor: query parameter that takes the value of delta, if it differs from parameter. It is sent with every page of the poll."`
	More           string `json:"more,omitempty" jsonschema:"example=has_more" jsonschema_description:"JSON path of a boolean that is false on the last page."`
	Resume         bool   `json:"resume,omitempty" jsonschema_description:"Store the position in the cluster and continue there, instead of reading every page at each poll. The server must list the oldest records first. With since, the time then advances after each page."`
}

func (p paging) followsLinks() bool { return p.By == "" || p.By == byLink || p.By == byNextURL }
func (p paging) counts() bool       { return p.By == byOffset || p.By == byPage }

// linkPaths returns the JSON paths of the next page and of the next poll's start. Either may be "".
func (p paging) linkPaths() (next, delta string) {
	path := pathOf(p.Next)
	isOData := slices.Equal(path, pathOf(odataNext)) || slices.Equal(path, pathOf(odataDelta))
	if isOData && p.Delta == "" {
		return odataNext, odataDelta
	}
	return p.Next, p.Delta
}

// marksLastPage reports whether the server's protocol defines the last page, however many are empty.
func (p paging) marksLastPage() bool {
	_, delta := p.linkPaths()
	return delta != ""
}

// mayScroll reports whether a page with records names its own cursor as the next one.
func (p paging) mayScroll(at *page) bool {
	return p.By == byCursor && p.FromRecord == "" && at.next != "" && at.next == at.token && len(at.records) > 0
}

func (p paging) problems() (errs []error) {
	switch {
	case p == paging{By: byNone}:
		return nil
	case p.By == byNone:
		return []error{sdk.PropertyErrorf("paging", "cannot have other settings with by: none; remove them")}
	}
	hasDeltaInQuery := p.Delta != "" && p.By == byCursor && p.In != inBody
	for _, s := range []struct {
		name        string
		set, needed bool
	}{
		{"next", p.Next != "", p.By == byNextURL || p.By == byCursor && p.FromRecord == ""},
		{"from_record", p.FromRecord != "", p.By == byCursor && p.FromRecord != ""},
		{"unique", p.Unique, p.Unique && p.FromRecord != ""},
		{"parameter", p.Parameter != "", !p.followsLinks()},
		{"in", p.In != "", p.In != "" && !p.followsLinks()},
		{"delta", p.Delta != "", p.Delta != "" && p.Next != ""},
		{"delta_parameter", p.DeltaParameter != "", p.DeltaParameter != "" && hasDeltaInQuery},
	} {
		if s.needed && !s.set {
			errs = append(errs, sdk.PropertyErrorf("paging."+s.name, "is required with by: %s", p.By))
		} else if s.set && !s.needed {
			errs = append(errs, sdk.PropertyErrorf("paging."+s.name, "has no effect with the other paging settings; remove it"))
		}
	}
	return errs
}

// fromURL stands in a token for a parameter's value in the url property, which may be a secret.
const fromURL = "{url}"

// urlOf returns the URL of a page. It keeps the order and the encoding of the query.
func (p paging) urlOf(first *url.URL, token string) (*url.URL, error) {
	if token == "" || p.In == inBody {
		return first, nil
	}
	if !p.followsLinks() {
		values := p.queryOf(token)
		pairs := slices.DeleteFunc(strings.Split(first.RawQuery, "&"), func(pair string) bool {
			name, _ := decodePair(pair)
			return pair == "" || values.Has(name)
		})
		u := *first
		u.RawQuery = strings.Join(append(pairs, values.Encode()), "&")
		return &u, nil
	}
	u, err := first.Parse(token)
	if err != nil {
		return nil, errors.New("the page in the location's position is not a valid URL; correct the position")
	}
	u.RawQuery = replaceValues(u.RawQuery, func(name, value string) (string, bool) {
		return escapeQuery(first.Query().Get(name)), value == fromURL
	})
	if !p.marksLastPage() { // a delta query can start with a parameter such as token=latest
		addCredentials(u, first)
	}
	return u, nil
}

// addCredentials copies the credentials in the first page's query that a link lacks.
func addCredentials(link, first *url.URL) {
	present := link.Query()
	for pair := range strings.SplitSeq(first.RawQuery, "&") {
		if name, _ := decodePair(pair); credential.IsParameter(name) && !present.Has(name) {
			link.RawQuery = strings.TrimPrefix(link.RawQuery+"&"+pair, "&")
		}
	}
}

// queryOf returns the parameters that select a page.
func (p paging) queryOf(token string) url.Values {
	if p.DeltaParameter == "" {
		return url.Values{p.Parameter: {token}}
	}
	values, _ := url.ParseQuery(token) // nextQuery has encoded it
	return values
}

// nextQuery returns the token for the cursor that a page names, if DeltaParameter is set.
func (p paging) nextQuery(at *page) string {
	if at.delta {
		return url.Values{p.DeltaParameter: {at.next}}.Encode()
	}
	values := p.queryOf(at.token)
	values.Set(p.Parameter, at.next)
	return values.Encode()
}

// tokenOf returns the token of a link on the page at current.
func (f *fetcher) tokenOf(current *url.URL, link string) (string, error) {
	first := f.first
	u, err := current.Parse(strings.ReplaceAll(link, " ", "%20"))
	if err != nil {
		return "", errors.New("the link to the next page is not a valid URL; check paging")
	}
	if first.Scheme == "https" && u.Scheme == "http" && strings.EqualFold(u.Host, first.Host) {
		u.Scheme = first.Scheme // a server behind a proxy that terminates TLS sees only http
	}
	if !send.SameOrigin(first, u) {
		return "", fmt.Errorf("the link to the next page leads to %.100q and was not followed; use that scheme, host and port in url, or page by cursor or offset", u.Scheme+"://"+u.Host)
	}
	if f.p.isIncremental() {
		u.RawQuery = strings.Join(slices.DeleteFunc(strings.Split(u.RawQuery, "&"), f.repeatsCredential), "&")
	}
	token := "?" + replaceValues(u.RawQuery, func(name, value string) (string, bool) {
		return fromURL, value != "" && value == first.Query().Get(name)
	})
	if u.Path == first.Path && u.RawQuery != "" {
		return token, nil
	}
	return strings.TrimSuffix(cmp.Or(u.EscapedPath(), "/")+token, "?"), nil
}

// repeatsCredential reports whether the server has copied a header's credential into a link's parameter.
// Storing it would disclose it, and keep it in use after a rotation.
func (f *fetcher) repeatsCredential(pair string) bool {
	name, value := decodePair(pair)
	return credential.IsParameter(name) && !f.first.Query().Has(name) && f.client.SendsInHeader(value)
}

func replaceValues(query string, replacement func(name, value string) (string, bool)) string {
	pairs := strings.Split(query, "&")
	for i, pair := range pairs {
		if value, ok := replacement(decodePair(pair)); ok {
			name, _, _ := strings.Cut(pair, "=")
			pairs[i] = name + "=" + value
		}
	}
	return strings.Join(pairs, "&")
}

func escapeQuery(value string) string { return strings.ReplaceAll(url.QueryEscape(value), "+", "%20") }

func decodePair(pair string) (name, value string) {
	name, value, _ = strings.Cut(pair, "=")
	name, _ = url.QueryUnescape(name)
	value, _ = url.QueryUnescape(value)
	return name, value
}

// count returns the offset or number of the page that follows one with n records.
func (p paging) count(token string, n int) (string, error) {
	start := "0"
	if p.By == byPage {
		start, n = "1", 1
	}
	at, err := strconv.Atoi(cmp.Or(token, start))
	if err != nil {
		return "", fmt.Errorf("the value of %s is not a number; correct url or the location's position", p.Parameter)
	}
	return strconv.Itoa(at + n), nil
}

// linkStart matches a URL, but not a base64 cursor that starts with a slash.
var linkStart = regexp.MustCompile(`^(?:https?://|(?:/[^?]*)?\?)`)

var smallNumber = regexp.MustCompile(`(?:^|[=/])\d{1,9}(?:$|[&/?]|\.[a-z])`)

// mayShift reports whether a token may count records or pages. Deleting an earlier record then moves
// an unread one to a page that was already read.
func (p paging) mayShift(token string) bool {
	isDelta := p.Delta != "" || strings.Contains(token, "deltatoken=")
	return !isDelta && p.FromRecord == "" && smallNumber.MatchString(strings.Trim(token, `"`))
}

var (
	linkValue     = regexp.MustCompile(`<([^>]*)>((?:[^",]|"(?:[^"\\]|\\.)*")*)`)
	linkParameter = regexp.MustCompile(`;\s*([^\s=;]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^;\s]*))`)
)

// nextLink returns the target of the link with rel=next (RFC 8288), or "".
func nextLink(h http.Header) string {
	for _, link := range linkValue.FindAllStringSubmatch(strings.Join(h.Values("Link"), ","), -1) {
		for _, p := range linkParameter.FindAllStringSubmatch(strings.ToLower(link[2]), -1) {
			if p[1] == "rel" && slices.Contains(strings.Fields(p[2]+p[3]), "next") {
				return link[1]
			}
		}
	}
	return ""
}
