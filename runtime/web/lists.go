package web

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/control/health"
)

// shownRows is the maximum number of objects per page.
const shownRows = 100

// pager says that a page shows the entries First to Last of Total, counted from 1.
type pager struct {
	First, Last, Total int
	// Previous and Next link to the adjacent pages, if any.
	Previous, Next string
}

// paginate returns the entries on the requested page.
func paginate[T any](r *request, all []T, size int) ([]T, pager) {
	page, _ := strconv.Atoi(r.query.Get("page")) // an invalid number means the first page
	page = max(0, min(page, (len(all)-1)/size))
	first := page * size
	last := min(first+size, len(all))
	p := pager{First: min(first+1, last), Last: last, Total: len(all)}
	if page > 0 {
		p.Previous = r.link("page", strconv.Itoa(page-1))
	}
	if last < len(all) {
		p.Next = r.link("page", strconv.Itoa(page+1))
	}
	return all[first:last], p
}

// row is an object in a list.
type row[T any] struct {
	Of      *T
	Health  health.Health
	Actions []action
	// Traffic and Owner are set for locations and ports.
	Traffic recentTraffic
	Owner   string
}

// list is one page of the objects that match the search text.
type list[T any] struct {
	Find  string
	Rows  []row[T]
	Pager pager

	request *request
}

// listOf lists objects, by default those in trouble first. texts returns what the search looks at.
func listOf[T any](r *request, all []T, rowOf func(*T) row[T], texts func(*T) []string) list[T] {
	l := list[T]{request: r, Find: strings.TrimSpace(r.query.Get("find"))}
	for i := range all {
		if row := rowOf(&all[i]); contains(l.Find, append(texts(&all[i]), row.Health.Text, row.Owner)...) {
			l.Rows = append(l.Rows, row)
		}
	}
	slices.SortStableFunc(l.Rows, func(a, b row[T]) int {
		return cmp.Compare(max(b.Health.Level, health.Off), max(a.Health.Level, health.Off))
	})
	sortRows(l.Rows, r.query.Get("sort"))
	l.Rows, l.Pager = paginate(r, l.Rows, shownRows)
	return l
}

// contains reports whether one of the texts contains find, ignoring case.
func contains(find string, texts ...string) bool {
	return find == "" || strings.Contains(strings.ToLower(strings.Join(texts, "\n")), strings.ToLower(find))
}
