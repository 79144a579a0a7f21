package poll

import (
	"errors"
	"regexp"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/timelayout"
	"github.com/fairlead-io/fairlead/plugins/http/internal/inspect"
	"github.com/fairlead-io/fairlead/plugins/http/internal/send"
	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/sdk"
)

// properties are the endpoint properties of a polling location.
type properties struct {
	URL     string            `json:"url" reach:"443" source:"true" jsonschema:"required,minLength=1,example=https://api.example.com/orders?limit=100" jsonschema_description:"URL of the document or of the first page. It may contain {{since}} or, if the location stores no position, {{now:LAYOUT}}."`
	Headers map[string]string `json:"headers,omitempty" jsonschema_description:"Additional request headers."`
	Timeout sdk.Duration      `json:"timeout" jsonschema:"default=1m" jsonschema_description:"How long a connection attempt or a download may go without progress."`

	Body          requestBody `json:"body,omitempty" jsonschema_description:"JSON object to send with POST, such as a GraphQL query. Its strings may contain {{since}}. Default: requests use GET."`
	RedirectHosts []string    `json:"redirect_hosts,omitempty" jsonschema_description:"Other hosts that redirects may lead to, such as files.example.com or *.example.com:8443. They get no credentials, headers or body."`

	Records  string        `json:"records,omitempty" jsonschema:"example=data" jsonschema_description:"JSON path of an array whose elements each become a message, or $ if the response is the array. Default: the whole response is one message."`
	Key      []string      `json:"key,omitempty" jsonschema_description:"Required with records: JSON paths in a record whose values identify it, such as [id]. A record is delivered again when it changes, except with paging.resume alone."`
	Volatile []string      `json:"volatile,omitempty" jsonschema_description:"JSON paths in a record whose changes do not make a new version, such as the time of the request. With [$], each key is delivered once."`
	Paging   paging        `json:"paging,omitzero" jsonschema_description:"How to find the next page of records. Default: follow the link to the next page, if the response to a GET has one."`
	Since    since         `json:"since,omitzero" jsonschema_description:"Ask only for recent changes. {{since}} or {{since:LAYOUT}} in url or body stands for the newest time received, minus an overlap."`
	Expect   inspect.Rules `json:"expect,omitzero" jsonschema_description:"Rules for a good response. Any other response fails the poll."`

	MaxBuffered int64 `json:"max_buffered" jsonschema:"minimum=1,default=17179869184" jsonschema_description:"Maximum total size in bytes of the location's temporary files, which hold decompressed responses."`

	send.Connection
}

// Reads declares which items a location reads.
func (properties) Reads() sdk.Reads {
	return sdk.Reads{Filters: []string{"url", "body"}, Keys: []string{"records", "key"}}
}

func (p properties) client() send.ClientConfig {
	_, secrets := splitCredentials(p.Body)
	return send.ClientConfig{
		URL: p.urlSince(time.Time{}), RedirectHosts: p.RedirectHosts, Headers: p.Headers,
		Secrets: secrets, BodyHasCredential: hasCredential("", map[string]any(p.Body)), Timeout: p.Timeout, Connection: p.Connection,
	}
}

// isIncremental reports whether polls start from a stored position.
func (p properties) isIncremental() bool {
	return p.Paging.Resume || p.Paging.Delta != "" || p.Since.isSet()
}

// storesPage reports whether the stored position is a page, instead of a time or a delta link.
func (p properties) storesPage() bool {
	return p.Paging.Resume && p.Paging.Delta == "" && !p.Since.isSet()
}

func (p properties) urlSince(t time.Time) string { return expandSince(p.URL, t, escapeQuery) }

// Validate returns the errors that the schema cannot express.
func (p properties) Validate() error {
	errs := append(append(p.client().Problems(), p.Expect.Problems()...), p.Paging.problems()...)
	paths := [][2]string{{"records", p.Records}, {"paging.next", p.Paging.Next}, {"paging.from_record", p.Paging.FromRecord}, {"paging.more", p.Paging.More}}
	paths = append(paths, [2]string{"paging.delta", p.Paging.Delta}, [2]string{"since.field", p.Since.Field})
	for _, path := range p.Key {
		paths = append(paths, [2]string{"key", path})
	}
	for _, path := range p.Volatile {
		paths = append(paths, [2]string{"volatile", path})
	}
	for _, path := range paths {
		if _, err := jsonscan.ParsePath(path[1]); err != nil {
			errs = append(errs, sdk.PropertyErrorf(path[0], "%v", err))
		}
	}
	switch {
	case p.Records != "" && len(p.Key) == 0:
		errs = append(errs, sdk.PropertyErrorf("key", "is required with records; name the fields that identify a record, such as [id]"))
	case p.Records == "" && (len(p.Key) > 0 || p.Paging.By != "" && p.Paging.By != byNone):
		errs = append(errs, sdk.PropertyErrorf("records", "is required with key and paging; name the JSON array, or use $ if the response is the array"))
	}
	if p.isIncremental() && strings.Contains(p.client().URL, "{{") {
		errs = append(errs, sdk.PropertyErrorf("url", "cannot have placeholders other than {{since}} with since, paging.delta or paging.resume, because the position belongs to one URL"))
	}
	if p.Volatile != nil && (p.Records == "" || p.isIncremental()) {
		errs = append(errs, sdk.PropertyErrorf("volatile", "has no effect without records, or with since, paging.delta or paging.resume; remove it"))
	}
	if p.Paging.In == inBody && p.Body == nil {
		errs = append(errs, sdk.PropertyErrorf("body", "is required with paging.in: body"))
	}
	if anyPlaceholder.Match(p.Body.render(time.Time{}, paging{}, "")) {
		errs = append(errs, sdk.PropertyErrorf("body", "has a placeholder other than {{since}}; to send a cursor, set paging.in: body"))
	}
	return errors.Join(append(errs, p.sinceProblem())...)
}

var anyPlaceholder = regexp.MustCompile(`\{\{[^{}"]*\}\}`)

func (p properties) sinceProblem() error {
	placeholders := sincePlaceholder.FindAllStringSubmatch(p.URL+string(encode(p.Body)), -1)
	switch {
	case !p.Since.isSet() && len(placeholders) == 0:
		return nil
	case !p.Since.isSet():
		return sdk.PropertyErrorf("since", "is required with {{since}}; set since.field and since.start")
	case len(placeholders) == 0:
		return sdk.PropertyErrorf("since", "has no effect; put {{since}} into url or body")
	case p.Records == "":
		return sdk.PropertyErrorf("records", "is required with since")
	case p.Paging.Delta != "":
		return sdk.PropertyErrorf("since", "cannot be combined with paging.delta; remove one of them")
	case p.Since.start().IsZero():
		return sdk.PropertyErrorf("since.start", "must be a time, such as 2026-01-01T00:00:00Z")
	case p.Since.overlap() < time.Second:
		return sdk.PropertyErrorf("since.overlap", "must be at least 1s")
	}
	if _, err := time.LoadLocation(p.Since.Timezone); err != nil || p.Since.Timezone == "Local" {
		return sdk.PropertyErrorf("since.timezone", "must be an IANA time zone, such as Europe/Paris")
	}
	for _, match := range placeholders {
		layout := match[1]
		switch {
		case layout == "", layout == unixSeconds, layout == unixMilliseconds:
		case !timelayout.HasTime(layout):
			return sdk.PropertyErrorf("since", "%s has no valid layout; use unix, unix_ms or a pattern such as yyyy-MM-dd", match[0])
		case !hasZone(layout) && p.Since.Timezone == "":
			return sdk.PropertyErrorf("since.timezone", "is required because %s has no zone; name the zone in which the server reads it, such as UTC or America/New_York", match[0])
		}
	}
	return nil
}

// UnnamedRecords implements the method that [sdk.Item].Record describes.
func (p properties) UnnamedRecords() string {
	if len(p.Key) < 2 || p.Since.isSet() || p.Paging.Delta != "" {
		return ""
	}
	return "without since or paging.delta, every combination of values in key is a separate record"
}
