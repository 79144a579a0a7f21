package poll

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// This file finds the pages that a server announces, and paging settings that would leave them unread.

// smallestFullPage is the smallest default page size of common APIs.
const smallestFullPage = 10

const tiesWarning = "records that share a value of paging.from_record at the end of a page may have been skipped; " +
	"for a time, use since and another paging style, or set paging.unique: true if no two records share a value"

// cursorMayTie reports whether several records may have the same value of paging.from_record.
func (p *properties) cursorMayTie() bool {
	if p.Paging.FromRecord == "" || p.Paging.Unique {
		return false
	}
	cursor := pathOf(p.Paging.FromRecord)
	return slices.ContainsFunc(p.Key, func(field string) bool {
		return field != p.Since.Field && !slices.Equal(pathOf(field), cursor)
	})
}

// pageLink matches a URL, an absolute path or a reference with a query.
var pageLink = regexp.MustCompile(`^(?:https?://|/|[\w./-]*\?)`)

// announcedLink returns the URL that a response gives for its next page, or "".
func (f *fetcher) announcedLink(r *response) string {
	if link := nextLink(r.Header); link != "" {
		return link
	}
	isLink := func(h hint) bool { return pageLink.MatchString(h.text) }
	return hintsOf(r.Header, r.body, f.p.Records).find(linkName, isLink).text
}

func unreadPages(sign, remedy string) error {
	return fmt.Errorf("the response has %s, so the server has further pages; %s, or set paging: {by: none} to read only the first page", sign, remedy)
}

// checkUnreadPages fails if the location's settings end the walk at a page that announces another.
func (f *fetcher) checkUnreadPages(r *response, p *page) error {
	paging := f.p.Paging
	hasLink := nextLink(r.Header) != ""
	stuck := paging.FromRecord != "" && p.next == p.token
	switch {
	case p.last, paging.counts(), paging.By == byNone:
	case stuck && len(p.records) > 0:
		if hasLink || len(p.records) >= smallestFullPage {
			f.warnIncomplete("a whole page of records has the same value of paging.from_record, so later records may be missing; for a time, use since and another paging style")
		}
	case p.next != "", p.token != "" && paging.By != "":
	case hasLink:
		return unreadPages("a Link header", "set paging: {by: link}")
	case len(p.records) > 0:
		return f.checkHints(hintsOf(r.Header, r.body, f.p.Records), p)
	}
	return nil
}

// checkWholeDocument fails if a document is only the first page of a list.
func (f *fetcher) checkWholeDocument(r *response) error {
	if f.p.Paging.By == byNone || f.announcedLink(r) == "" {
		return nil
	}
	return unreadPages("a link to its next page", "set records and key")
}

// checkHints fails if the hints of a page with records announce another page.
func (f *fetcher) checkHints(all hints, p *page) error {
	const remedy = "set paging to match the API"
	more := all.find(moreName, is("true"))
	if more.path == "" && all.find(moreName, is("false")).path != "" { // a cursor is then for later polls
		return nil
	}
	next := all.find(nextName, func(h hint) bool { return !slices.Contains([]string{"", "false", "0", "-1"}, h.text) })
	airtable := all.find(offsetName, func(h hint) bool { return strings.HasPrefix(h.text, "itr") })
	if sign := cmp.Or(more.path, next.path, airtable.path); sign != "" {
		return unreadPages(sign, remedy)
	}
	if f.p.Paging.By != "" || p.token != "" { // a total may count records that the request filters out
		return nil
	}
	for name, values := range f.first.Query() {
		all.add(name, fold(name), values[0])
	}
	current, last := all.find(pageName, above(0)), all.find(lastPageName, above(0))
	read := len(p.records)
	total := all.find(totalName, above(read))
	switch {
	case last.number() > max(current.number(), 1):
		return unreadPages(last.path+": "+last.text, remedy)
	case last.path != "", total.path == "":
	case all.find(sizeName, is(strconv.Itoa(read))).path != "":
		return unreadPages(describeTotal(total, read), remedy)
	case read >= smallestFullPage || total.path != "total": // the total may be an amount
		f.warnIncomplete("the response has " + describeTotal(total, read) + ", so the server may have further pages; " + remedy + ", or set paging: {by: none} if it has none")
	}
	return nil
}

// warnOfResultLimit checks the last page of a walk from a time. Search APIs stop after a fixed number of
// full pages, and only their total shows it.
func (w *walk) warnOfResultLimit(last *page) {
	onlyFullPages := w.read > w.largest && w.read%w.largest == 0
	if !w.p.Since.isSet() || !onlyFullPages {
		return
	}
	if total := hintsOf(nil, last.body, w.p.Records).find(totalName, above(w.read)); total.path != "" {
		w.warnIncomplete("the server returned only " + describeTotal(total, w.read) + "; sort the records oldest first and set paging.resume, or shorten since.overlap")
	}
}

func describeTotal(total hint, read int) string {
	return fmt.Sprintf("%d records and %s: %s", read, total.path, total.text)
}
