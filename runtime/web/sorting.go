package web

import (
	"cmp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// column is a table heading that sorts the whole list. Order is its aria-sort value, or "".
type column struct {
	Label, Href, Order string
	Number             bool
}

// Column returns the heading for a sort key. The parameter sort=-KEY reverses the order.
func (l list[T]) Column(label, key string) column {
	c := column{Label: label, Number: key == "day" || key == "waiting" || key == "size"}
	switch current := l.request.query.Get("sort"); {
	case current == key:
		c.Order, key = "ascending", "-"+key
	case current == "-"+key:
		c.Order = "descending"
	case c.Number, key == "health", key == "hour": // the largest or worst first
		key = "-" + key
	}
	c.Href = l.request.link("sort", key, "page", "")
	return c
}

func sortRows[T any](rows []row[T], order string) {
	key, descending := strings.CutPrefix(order, "-")
	slices.SortStableFunc(rows, func(a, b row[T]) int {
		if descending {
			a, b = b, a
		}
		numberA, textA := a.sortValue(key)
		numberB, textB := b.sortValue(key)
		return cmp.Or(cmp.Compare(numberA, numberB), cmp.Compare(textA, textB))
	})
}

func (r row[T]) sortValue(key string) (number uint64, text string) {
	var name string
	var waiting, size, received uint64
	switch of := any(r.Of).(type) {
	case *api.LocationStatus:
		name, waiting = of.Name, uint64(of.Undelivered)
		if of.LastReceived != nil {
			received = uint64(of.LastReceived.Unix())
		}
	case *api.PortStatus:
		name, waiting = of.Name, uint64(of.Waiting)
	case *api.HostStatus:
		name = of.Name
	case *api.QueueDetail:
		name, waiting, size = of.Name, of.Waiting, of.Bytes
	}
	switch key {
	case "name":
		text = name
	case "health":
		number, text = uint64(r.Health.Level), r.Health.Text
	case "node":
		text = r.Owner
	case "hour":
		for _, n := range r.Traffic.Hour {
			number += n
		}
	case "day":
		number = r.Traffic.Day
	case "waiting":
		number = waiting
	case "received":
		number = received
	case "size":
		number = size
	}
	return number, text
}
