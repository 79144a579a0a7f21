package poll

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/plugins/http/internal/send"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// maxEmptyPages is the number of empty pages in a row that ends a poll, unless the server
	// declares that it has more, or marks its last page.
	maxEmptyPages = 10
	// maxPages limits one walk through the pages.
	maxPages = 100_000
)

// page is a parsed response.
type page struct {
	token   string
	body    section
	records []record
	// served is the server's time at the response.
	served time.Time
	// next is the token of the next page, or "". A last page may have one for later polls.
	next string
	// more and last are the server's answer to whether further records follow. Both may be false.
	more, last bool
	// delta means that next is the server's start for the next poll.
	delta bool
	// old counts the leading records that were picked up so long ago that their keys are forgotten.
	old int
}

// startsWith reports whether the page begins with the records of another.
func (p *page) startsWith(other *page) bool {
	return len(p.records) >= len(other.records) &&
		slices.EqualFunc(p.records[:len(other.records)], other.records, func(a, b record) bool { return a.key == b.key })
}

// overlaps reports whether the page's first or last record is on another.
func (p *page) overlaps(other *page) bool {
	isEdge := func(r record) bool { return r.key == p.records[0].key || r.key == p.records[len(p.records)-1].key }
	return len(p.records) > 0 && slices.ContainsFunc(other.records, isEdge)
}

func (p *page) hasOtherVersion(of record) bool {
	identity := identityOf(of.key)
	return slices.ContainsFunc(p.records, func(r record) bool { return r.key != of.key && identityOf(r.key) == identity })
}

// page reads the page with a token.
func (f *fetcher) page(ctx context.Context, token string) (*page, error) {
	u, err := f.p.Paging.urlOf(f.first, token)
	if err != nil {
		return nil, err
	}
	r, err := f.getPage(ctx, u, token)
	if isGone(err) && f.p.Paging.By == byCursor && f.p.Paging.Next != "" && linkStart.MatchString(token) {
		return nil, fmt.Errorf("%w; the cursor in paging.next looks like a URL, so set paging.by to next_url and remove paging.parameter", err)
	}
	if isRefused(err) && f.p.Paging.By == "" && token != "" {
		return nil, fmt.Errorf("cannot follow the link to the next page: %w; if the link lacks a parameter of url, set paging to page by cursor, offset or page, or set paging: {by: none} to read only the first page", err)
	}
	if err != nil {
		return nil, err
	}
	p, err := f.parse(r, token)
	// A last page can gain a link without a change of its ETag.
	if err == nil && f.responses != nil {
		by := f.p.Paging.By
		isOnlyPage := token == "" && (by == "" || by == byNone)
		if isOnlyPage || by == byLink && p.next != "" {
			f.responses[u.String()] = r
		}
	}
	return p, err
}

func (f *fetcher) parse(r *response, token string) (*page, error) {
	p, paging := &page{token: token, body: r.body, served: send.ServerTime(r.Header)}, f.p.Paging
	if r.Status != http.StatusNoContent {
		if err := p.scan(f.p); err != nil {
			return nil, f.reject(r, err)
		}
	}
	switch {
	case paging.By == byLink:
		p.next = nextLink(r.Header)
	case paging.By == "" && f.p.Body == nil: // a link does not say whether to repeat a POST
		p.next = f.announcedLink(r)
	}
	if err := f.checkUnreadPages(r, p); err != nil {
		return nil, err
	}
	var err error
	switch {
	case paging.followsLinks() && p.next != "":
		p.next, err = f.tokenOf(r.URL, p.next)
	case paging.DeltaParameter != "" && p.next != "":
		p.next = paging.nextQuery(p)
	case paging.counts() && (len(p.records) > 0 || p.more):
		p.next, err = paging.count(cmp.Or(token, f.firstToken()), len(p.records))
	case p.more && p.next == "":
		err = errors.New("the server has more records but names no next page; check paging")
	}
	return p, err
}

// isGone reports whether the server does not know a page, or no longer accepts its token.
func isGone(err error) bool {
	return slices.Contains([]int{http.StatusBadRequest, http.StatusNotFound, http.StatusGone, http.StatusRequestedRangeNotSatisfiable}, send.StatusOf(err))
}

// isRefused reports whether the server has rejected a request for a reason other than a rate limit.
func isRefused(err error) bool { return send.StatusOf(err)/100 == 4 && !sdk.IsThrottled(err) }

var errLoop = errors.New("the pages form a loop: the next page repeats an earlier one; check that paging matches the server's API")

// walk follows the pages in one direction.
type walk struct {
	*fetcher
	visited map[string]bool // hashes of tokens
	empty   int             // consecutive empty pages
	read    int             // records on all pages
	largest int             // records on the largest page
}

func (f *fetcher) walk() *walk { return &walk{fetcher: f, visited: map[string]bool{}} }

// after returns the page that follows p, or nil.
func (w *walk) after(ctx context.Context, p *page) (*page, error) {
	paging := w.p.Paging
	if w.empty++; len(p.records) > 0 || p.more {
		w.empty = 0
	}
	w.visited[digest(p.token)] = true
	w.largest = max(w.largest, len(p.records))
	w.read += len(p.records)
	switch {
	case p.next == "", p.last:
		w.warnOfResultLimit(p)
		return nil, nil
	case len(w.visited) >= maxPages:
		return nil, fmt.Errorf("the server has more than %d pages; ask for larger pages in url", maxPages)
	case paging.mayScroll(p):
		return w.scroll(ctx, p)
	case p.next == p.token && !p.more && (len(p.records) == 0 || paging.By == byCursor): // caught up
		return nil, nil
	case w.visited[digest(p.next)]:
		return nil, errLoop
	case w.empty >= maxEmptyPages && !paging.marksLastPage():
		storesPage := w.p.isIncremental() && !w.p.Since.isSet()
		if !storesPage || paging.mayShift(p.next) {
			w.warnIncomplete(fmt.Sprintf("the poll stopped after %d empty pages in a row, so later records may be missing; set paging.more, or page by offset or page", maxEmptyPages))
		}
		return nil, nil
	}
	next, err := w.successor(ctx, p)
	switch {
	case paging.counts() && !p.more && send.StatusOf(err) == http.StatusNotFound: // past the end
		return nil, nil
	case err != nil:
		return nil, err
	case len(p.records) == 0, len(p.records) == 1 && !paging.counts(): // a cursor may include its own record
	case len(next.records) == len(p.records) && next.startsWith(p):
		isTail := paging.By == byOffset && len(p.records) < w.largest && !p.more
		if isTail && w.p.Since.isSet() { // new records have pushed it to the next offset
			return nil, nil
		}
		return nil, errLoop
	}
	if w.p.cursorMayTie() && len(p.records) > 0 && !p.overlaps(next) {
		w.skipsTies = true
	}
	return next, nil
}

// successor reads the page that p names. A first page without a number may have been page 0 or 1.
func (w *walk) successor(ctx context.Context, p *page) (*page, error) {
	if paging := w.p.Paging; paging.By == byPage && p.token == "" && w.firstToken() == "" {
		one, err := w.page(ctx, "1")
		if err != nil || len(one.records) != len(p.records) || !one.startsWith(p) {
			return one, err
		}
		one.body.discard()
	}
	return w.page(ctx, p.next)
}

// scroll repeats a cursor that names itself. That can mark the last page, but a server that keeps the
// position itself returns further records.
func (w *walk) scroll(ctx context.Context, p *page) (*page, error) {
	w.visited[digest(p.token, p.records[0].key)] = true
	next, err := w.page(ctx, p.token)
	switch {
	case err != nil, len(next.records) == 0, !w.visited[digest(p.token, next.records[0].key)]:
		return next, err
	case p.more:
		return nil, errLoop
	}
	next.body.discard()
	return nil, nil
}

// confirm reads a page again after its successor. If a record has left the page or an earlier one in the
// meantime, an unread record may have moved onto it.
func (w *walk) confirm(ctx context.Context, p *page) error {
	again, err := w.page(ctx, p.token)
	if err != nil {
		return err
	}
	again.body.discard()
	// An offset accounts for a page that has been filled up.
	grown := len(again.records) > len(p.records) && w.p.Paging.By != byOffset
	if grown || !again.startsWith(p) {
		return errShifted
	}
	return nil
}

// each visits the pages from a token, until visit returns false. visit may discard a page's body.
func (f *fetcher) each(ctx context.Context, token string, visit func(*page) bool) error {
	w := f.walk()
	p, err := f.page(ctx, token)
	for err == nil && p != nil && visit(p) {
		p, err = w.after(ctx, p)
	}
	return err
}
