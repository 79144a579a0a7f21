// Package poll is the receiving side of the http-poll adapter. It has three readers, which differ in
// how they remember what was delivered:
//
//   - document stores the checksum of the latest response;
//   - collection reads every page, and the runtime remembers the records' keys;
//   - feed stores the value that the next poll starts from, and the requests for the undelivered records.
//
// Pages are never messages, because their content changes as records are added and removed.
package poll

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/plugins/http/internal/send"
	"github.com/fairlead-io/fairlead/sdk"
)

// Context properties of an item.
const (
	nameProperty = "http.name"
	keyProperty  = "http.key"
)

// Context lists the context properties that the adapter sets.
var Context = []string{nameProperty, keyProperty}

const (
	// listWait is how long one call of List waits for a poll. It is below the SDK's timeout.
	listWait = time.Minute
	// pollTimeout limits a poll, including its downloads and its waits for rate limits.
	pollTimeout = 12 * time.Hour
)

var errRateLimited = errors.New("the server's rate limit is exhausted; the poll continues automatically when it resets")

// Receiver returns the adapter's receiving side.
func Receiver() sdk.Receiver {
	return sdk.Polled(open, sdk.Exclusive(), sdk.SuspendedAt("on the server, for as long as the server keeps it"))
}

// reader turns responses into items. Open and Settle may run concurrently with its other methods.
type reader interface {
	// load reads the stored position. It is called until it succeeds.
	load(ctx context.Context) error
	// poll reads from the server, and stores nothing in the cluster.
	poll(ctx context.Context, f *fetcher) error
	// list returns the items after a poll that has returned failure. With errRateLimited, the poll is
	// still running.
	list(ctx context.Context, failure error) ([]sdk.Item, error)
	Open(ctx context.Context, item sdk.Item) (*sdk.Content, error)
	Settle(ctx context.Context, item sdk.Item) error
	release()
}

// source runs a reader's polls. A large download may span several calls of List.
type source struct {
	reader
	p        properties
	env      sdk.Env
	ledger   ledger
	limits   limits
	client   *send.Client
	quota    quota
	listWait time.Duration
	pause    func(context.Context, time.Duration) bool
	limited  atomic.Bool

	loaded   bool
	resultCh chan error // nil between polls
	cancel   context.CancelFunc
}

var _ sdk.Examiner = (*source)(nil)

func open(ctx context.Context, p properties, env sdk.Env) (sdk.PolledSource, error) {
	client, err := send.NewClient(ctx, p.client(), env)
	if err != nil {
		return nil, err
	}
	s := &source{p: p, env: env, ledger: env, limits: defaultLimits, client: client, quota: quota{limit: p.MaxBuffered}, listWait: listWait, pause: pause.For}
	s.reset()
	return s, nil
}

// reset replaces the reader with one that starts from the stored position.
func (s *source) reset() {
	if s.reader != nil {
		s.release()
	}
	switch s.loaded = false; {
	case s.p.Records == "":
		s.reader = &document{store: store{ledger: s.ledger}}
	case s.p.isIncremental():
		s.reader = &feed{store: store{ledger: s.ledger}, p: &s.p, env: s.env, limits: s.limits, records: map[string]record{}}
	default:
		s.reader = &collection{store: store{ledger: s.ledger}, p: &s.p, env: s.env}
	}
}

// HasMore implements [sdk.PagedSource].
func (s *source) HasMore() bool {
	d, isFeed := s.reader.(*feed)
	return isFeed && d.hasMore()
}

// List implements [sdk.PolledSource].
func (s *source) List(ctx context.Context) ([]sdk.Item, error) {
	if !s.loaded {
		if err := s.load(ctx); err != nil {
			return nil, err
		}
		s.loaded = true
	}
	if s.resultCh == nil {
		polling, cancel := context.WithTimeout(context.WithoutCancel(ctx), pollTimeout)
		resultCh := make(chan error, 1)
		s.resultCh, s.cancel = resultCh, cancel
		go func() { resultCh <- s.fetch(polling, s.poll) }()
	}
	select {
	case err := <-s.resultCh:
		s.cancel()
		s.resultCh = nil
		return s.list(ctx, err)
	case <-time.After(s.listWait):
		if s.limited.Load() {
			return s.list(ctx, errRateLimited)
		}
		return nil, sdk.Busy(errors.New("the poll is still running"))
	case <-ctx.Done():
		s.stop()
		return nil, context.Cause(ctx)
	}
}

// fetch calls read with a new fetcher.
func (s *source) fetch(ctx context.Context, read func(context.Context, *fetcher) error) (err error) {
	f := &fetcher{p: &s.p, client: s.client, pause: s.pause, limited: &s.limited, now: time.Now()}
	if err = f.startAt(s.p.Since.start()); err != nil {
		return err
	}
	f.buffer = newBuffer(&s.quota)
	defer f.buffer.release()
	if err = read(ctx, f); err == nil || len(f.warnings) > 0 {
		s.env.WarnAbout("poll", strings.Join(f.warnings, "; "))
	}
	return err
}

func (s *source) stop() {
	if s.resultCh != nil {
		s.cancel()
		<-s.resultCh //nolint:errcheck // the result of a canceled poll
		s.resultCh = nil
	}
}

// Close implements [sdk.PolledSource].
func (s *source) Close() error {
	s.stop()
	s.release()
	return s.client.Close()
}

// Examine implements [sdk.Examiner]. It reads the document or the first two pages.
func (s *source) Examine(ctx context.Context, x *sdk.Examination) error {
	if err := s.client.Examine(ctx, x); err != nil {
		return err
	}
	return s.fetch(ctx, func(ctx context.Context, f *fetcher) error {
		if s.p.Records != "" {
			return examinePages(ctx, f, x)
		}
		r, err := f.get(ctx, f.first, "", validators{})
		if err != nil {
			return err
		}
		x.Step("request", fmt.Sprintf("status %d, %d bytes", r.Status, r.body.size))
		if r.body.size > 0 {
			x.Take(f.fileName(r), r.body.size, time.Time{})
		}
		return f.checkWholeDocument(r)
	})
}

func examinePages(ctx context.Context, f *fetcher, x *sdk.Examination) error {
	if _, query, _ := strings.Cut(f.p.client().URL, "?"); strings.Contains(query, "{{") {
		x.Warn("{{now}} in the query can miss records that appear late or during an outage; to ask for recent records, use since")
	}
	if since := f.p.Since; since.isSet() {
		x.Step("check since", fmt.Sprintf("a change is missed if it keeps %s, or becomes visible more than %s late (since.overlap)", since.Field, since.overlap()))
	}
	return f.each(ctx, "", func(p *page) bool {
		x.Step(fmt.Sprintf("read page %d", f.pages), fmt.Sprintf("%d records", len(p.records)))
		for _, r := range p.records {
			if r.problem != "" {
				x.Warn("a record would be suspended: %s", r.problem)
			} else {
				x.Take(r.name, r.body.size, time.Time{})
			}
		}
		if by := f.p.Paging.By; f.pages == 1 && by != "" && by != byNone && p.next == "" && !p.last {
			x.Warn("the first page names no next page; if the server has more records, check paging")
		}
		if f.skipsTies {
			x.Warn(tiesWarning)
		}
		return f.pages < 2
	})
}
