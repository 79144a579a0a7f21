package poll

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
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
	first  *url.URL
	buffer *buffer
	// pages counts the successful requests.
	pages int
	// warnings become the location's alert.
	warnings []string
}

// response is a complete response that has passed the location's rules.
type response struct {
	*send.Download
	body section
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
func (f *fetcher) validatorsOf(r *response) validators {
	v := validators{URL: digest(f.first.String()), ETag: r.Header.Get("Etag"), LastModified: r.Header.Get("Last-Modified")}
	modified, _ := http.ParseTime(v.LastModified)
	date, _ := http.ParseTime(r.Header.Get("Date"))
	redirected := r.URL.String() != f.first.String() // the next redirect may lead to an older file
	if redirected || v.ETag+v.LastModified == "" || v.LastModified != "" && date.Sub(modified) < 2*time.Second {
		return validators{}
	}
	v.Fetched = time.Now().UTC().Truncate(maxValidatorAge / 6)
	return v
}

// get downloads a URL into the buffer. It returns nil if the content matches the validators.
func (f *fetcher) get(ctx context.Context, u *url.URL, v validators) (*response, error) {
	header := http.Header{}
	if f.p.Records != "" {
		header.Set("Accept", "application/json, */*;q=0.1")
	}
	switch {
	case v.URL != digest(u.String()), time.Since(v.Fetched).Abs() >= maxValidatorAge:
	case v.ETag != "":
		header.Set("If-None-Match", v.ETag)
	case v.LastModified != "":
		header.Set("If-Modified-Since", v.LastModified)
	}
	body := section{buffer: f.buffer, offset: f.buffer.size}
	d, err := f.client.Get(ctx, u, header, f.buffer)
	// Starting over would reach the rate limit at the same page every time.
	for try := 0; sdk.IsThrottled(err) && f.pages > 0 && try < maxThrottled; try++ {
		if !pause.For(ctx, cmp.Or(sdk.RetryAfter(err), time.Second<<try)) {
			break
		}
		d, err = f.client.Get(ctx, u, header, f.buffer)
	}
	if err != nil || d.Status == http.StatusNotModified {
		body.discard()
		return nil, err
	}
	f.pages++
	body.size = f.buffer.size - body.offset
	r := &response{d, body}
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
