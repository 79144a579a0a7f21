package poll

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/fairlead-io/fairlead/plugins/http/internal/inspect"
	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
)

// This file finds the pages that a server announces, and paging settings that would leave them unread.

// linkHints are the paths at which common APIs may give the URL of the next page.
var linkHints = []string{
	"next", "next_page", "next_page_url", "nextLink", "nextRecordsUrl",
	odataNext, "d.__next", "links.next", "_links.next.href", "paging.next", "meta.next",
}

// pagingHints are the paths at which common APIs announce another page in any way.
var pagingHints = slices.Concat(linkHints, []string{"next_cursor", "nextCursor", "next_page_token", "nextPageToken", "meta.next_cursor", "has_more", "hasMore"})

// totalHints are the paths at which common APIs give the number of records on all pages.
var totalHints = []string{"total", "total_count", "totalCount", "totalSize", "totalResults", "totalElements", `["@odata.count"]`, "meta.total", "meta.total_count"}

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
func announcedLink(r *response, p *page) string {
	if link := nextLink(r.Header); link != "" {
		return link
	}
	fields := p.hints(linkHints)
	for _, path := range linkHints {
		if text := fields[path].Text(); pageLink.MatchString(text) {
			return text
		}
	}
	return ""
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
		if hint := f.pagingHint(p); hint != "" {
			return unreadPages(hint, "set paging to match the API")
		}
	}
	return nil
}

// checkWholeDocument fails if a document is only the first page of a list.
func (f *fetcher) checkWholeDocument(r *response) error {
	if f.p.Paging.By == byNone || announcedLink(r, &page{body: r.body}) == "" {
		return nil
	}
	return unreadPages("a link to its next page", "set records and key")
}

// pagingHint describes a page's sign of further pages, or returns "".
func (f *fetcher) pagingHint(p *page) string {
	array := pathOf(f.p.Records)
	if len(array) == 0 {
		return ""
	}
	connection := inspect.NewField(slices.Concat(array[:len(array)-1], pathOf("pageInfo.hasNextPage"))) // GraphQL
	fields := p.hints(pagingHints, connection.Add)
	if connection.Text() == "true" {
		return "pageInfo.hasNextPage"
	}
	if fields["has_more"].Text() == "false" || fields["hasMore"].Text() == "false" { // a cursor is then for later polls
		return ""
	}
	for _, path := range pagingHints {
		if !slices.Contains([]string{"", "false", "0", "-1", "{}"}, fields[path].Text()) {
			return path
		}
	}
	if f.p.Paging.By != "" || p.token != "" { // a total may also be an amount, or count records that the request filters out
		return ""
	}
	return totalAbove(p, len(p.records))
}

// warnOfResultLimit checks the last page of a walk from a time. Search APIs stop after a fixed number of
// full pages, and only their total shows it.
func (w *walk) warnOfResultLimit(last *page) {
	onlyFullPages := w.read > w.largest && w.read%w.largest == 0
	if !w.p.Since.isSet() || !onlyFullPages {
		return
	}
	if hint := totalAbove(last, w.read); hint != "" {
		w.warnIncomplete("the server returned only " + hint + "; sort the records oldest first and set paging.resume, or shorten since.overlap")
	}
}

// totalAbove describes a page's total if that exceeds the number of records read, or returns "".
func totalAbove(p *page, read int) string {
	fields := p.hints(totalHints)
	for _, path := range totalHints {
		if total, _ := strconv.Atoi(fields[path].Text()); total > read {
			return fmt.Sprintf("%d records and %s: %d", read, path, total)
		}
	}
	return ""
}

// hints returns the values at paths in the body, which it also passes to the visitors.
func (p *page) hints(paths []string, visitors ...func(*jsonscan.Scanner, *jsonscan.Token) error) map[string]*inspect.Field {
	fields := map[string]*inspect.Field{}
	for _, path := range paths {
		fields[path] = inspect.NewField(pathOf(path))
		visitors = append(visitors, fields[path].Add)
	}
	_ = inspect.ScanJSON(p.body.reader(), visitors...) // an unreadable hint must not fail the poll
	return fields
}
