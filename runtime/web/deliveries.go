package web

import (
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// exportForm has the inputs of the form that downloads an endpoint's deliveries.
type exportForm struct {
	// Kind is port or location.
	Kind, Name string
	// First and Last are days in the browser's time zone.
	First, Last string
}

// exportFormOf proposes the current month.
func (r *request) exportFormOf(kind, name string) exportForm {
	now := time.Now().In(r.zone)
	return exportForm{kind, name, now.AddDate(0, 0, 1-now.Day()).Format(time.DateOnly), now.Format(time.DateOnly)}
}

// deliveriesPage turns the form's days into the times that the API needs.
func deliveriesPage(r *request) (string, any, error) {
	first, firstErr := time.ParseInLocation(time.DateOnly, r.query.Get("first"), r.zone)
	last, lastErr := time.ParseInLocation(time.DateOnly, r.query.Get("last"), r.zone)
	if firstErr != nil || lastErr != nil {
		return "", nil, api.BadRequest("Choose a first day and a last day.")
	}
	if last.Before(first) {
		first, last = last, first
	}
	f := apitypes.DeliveryFilter{Port: r.query.Get("port"), Location: r.query.Get("location"), Since: first, Until: last.AddDate(0, 0, 1)}
	return "", redirect(api.DeliveryExportURL(f)), nil
}
