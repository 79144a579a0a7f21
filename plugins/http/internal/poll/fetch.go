package poll

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/plugins/http/internal/send"
	"github.com/fairlead-io/fairlead/sdk"
)

// maxThrottled is how often a poll waits for one page after a rate limit.
const maxThrottled = 7

// maxValidatorAge limits how long a 304 is trusted, because some servers never update their ETag.
const maxValidatorAge = time.Hour

// fetcher makes the requests of one poll.
type fetcher struct {
	p      *properties
	client *send.Client
	buffer *buffer
	pause  func(context.Context, time.Duration) bool
	// limited is set while the poll waits for a rate limit.
	limited *atomic.Bool

	// now and since are the values of the placeholders, and first is the resulting URL.
	now, since time.Time
	first      *url.URL
	// began is the server's time at the first response since startAt.
	began time.Time
	// cached has the previous poll's pages by URL, and responses collects this poll's. Both may be nil.
	cached, responses map[string]*response
	// pages counts the successful requests.
	pages int
	// warnings become the location's alert.
	warnings []string
	// incomplete means that the walk may have left pages unread.
	incomplete bool
	// skipsTies means that a page has started after a cursor that unread records may share.
	skipsTies bool
}

// startAt prepares a walk for the records since a time.
func (f *fetcher) startAt(since time.Time) (err error) {
	f.since = since.In(f.p.Since.zone())
	f.incomplete = false
	f.began = time.Time{}
	f.first, err = send.ExpandURL(f.p.urlSince(f.since), f.now)
	return err
}

// hasURLOf reports whether a poll at another time has the same URL.
func (f *fetcher) hasURLOf(now time.Time) bool {
	u, err := send.ExpandURL(f.p.URL, now)
	return err == nil && u.String() == f.first.String()
}

// firstToken returns the configured value of paging.parameter, or "".
func (f *fetcher) firstToken() string {
	if f.p.Paging.In == inBody {
		return f.p.Body.text(f.p.Paging.Parameter)
	}
	return f.first.Query().Get(f.p.Paging.Parameter)
}

func (f *fetcher) warn(text string) {
	if !slices.Contains(f.warnings, text) {
		f.warnings = append(f.warnings, text)
	}
}

func (f *fetcher) warnIncomplete(text string) {
	f.incomplete = true
	f.warn(text)
}

// response is a complete response that has passed the location's rules.
type response struct {
	*send.Download
	body       section
	validators validators
}

// validators make a request conditional.
type validators struct {
	// URL is a hash of the URL that they belong to.
	URL          string `json:"url_hash,omitempty"`
	ETag         string `json:"etag,omitempty"`
	LastModified string `json:"last_modified,omitempty"`
	// Fetched is rounded, so that a server that ignores validators does not cause a save at every poll.
	Fetched time.Time `json:"fetched,omitzero"`
}

// validatorsOf returns none for content that has only just changed. Times have a resolution of one
// second, and so do nginx's ETags, so a second change could go unnoticed.
func validatorsOf(u *url.URL, r *send.Download) validators {
	v := validators{URL: digest(u.String()), ETag: r.Header.Get("Etag"), LastModified: r.Header.Get("Last-Modified")}
	modified, _ := http.ParseTime(v.LastModified)
	date, _ := http.ParseTime(r.Header.Get("Date"))
	redirected := r.URL.String() != u.String() // the next redirect may lead to an older file
	if redirected || v.ETag+v.LastModified == "" || v.LastModified != "" && date.Sub(modified) < 2*time.Second {
		return validators{}
	}
	v.Fetched = time.Now().UTC().Truncate(maxValidatorAge / 6)
	return v
}

// getPage downloads a page, or copies it from the previous poll if it has not changed.
func (f *fetcher) getPage(ctx context.Context, u *url.URL, token string) (*response, error) {
	var known response
	if r := f.cached[u.String()]; r != nil {
		known = *r
	}
	if f.p.Paging.By != "" {
		known.validators.LastModified = "" // older records can move onto the page
	}
	r, err := f.get(ctx, u, token, known.validators)
	if r != nil || err != nil {
		return r, err
	}
	if known.Download == nil {
		return nil, errors.New("the server returned 304 for a page that was never read; remove the condition from headers")
	}
	known.body, err = known.body.copyTo(f.buffer)
	return &known, err
}

// get downloads a URL into the buffer. It returns nil if the content matches the validators.
func (f *fetcher) get(ctx context.Context, u *url.URL, token string, v validators) (*response, error) {
	defer f.limited.Store(false)
	r, err := f.getOnce(ctx, u, token, v)
	// Starting over would reach the rate limit at the same page every time.
	for try := 0; sdk.IsThrottled(err) && f.pages > 0 && try < maxThrottled; try++ {
		f.limited.Store(true)
		if !f.pause(ctx, cmp.Or(sdk.RetryAfter(err), time.Second<<try)) {
			break
		}
		r, err = f.getOnce(ctx, u, token, v)
	}
	if err == nil {
		f.pages++
	}
	return r, err
}

func (f *fetcher) getOnce(ctx context.Context, u *url.URL, token string, v validators) (*response, error) {
	header := http.Header{}
	if f.p.Records != "" {
		header.Set("Accept", "application/json, */*;q=0.1")
	}
	switch {
	case f.p.Body != nil: // a condition on a POST would be answered with 412
	case v.URL != digest(u.String()), time.Since(v.Fetched).Abs() >= maxValidatorAge:
	case v.ETag != "":
		header.Set("If-None-Match", v.ETag)
	case v.LastModified != "":
		header.Set("If-Modified-Since", v.LastModified)
	}
	body := section{buffer: f.buffer, offset: f.buffer.size}
	d, err := f.client.Fetch(ctx, u, header, f.p.Body.render(f.since, f.p.Paging, token), f.buffer)
	if err != nil || d.Status == http.StatusNotModified {
		body.discard()
		return nil, err
	}
	if f.began.IsZero() {
		f.began = send.ServerTime(d.Header)
	}
	body.size = f.buffer.size - body.offset
	r := &response{d, body, validatorsOf(u, d)}
	if err := f.checkGraphQL(r); err != nil {
		return nil, err
	}
	if d.Status != http.StatusNoContent {
		if err := f.p.Expect.Check(d.Status, d.Header, body.reader); err != nil {
			return nil, f.reject(r, err)
		}
	}
	return r, nil
}

// reject returns the error for an unusable response.
func (f *fetcher) reject(r *response, reason error) error {
	start, _ := io.ReadAll(io.LimitReader(r.body.reader(), 16<<10))
	r.body.discard()
	return fmt.Errorf("%s://%s returned %d: %q; %w", f.first.Scheme, f.first.Host, r.Status, f.client.Excerpt(string(start)), reason)
}
