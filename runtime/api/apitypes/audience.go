package apitypes

import "slices"

// EveryApplication is the only name in the audience of an alert that concerns all applications.
const EveryApplication = "*"

// Audience is the sorted list of applications that an alert concerns.
type Audience []string

// AudienceOf returns the audience with the given applications, or nil if there are none. It is a
// pointer, so that the structs that hold it stay comparable.
func AudienceOf(applications ...string) *Audience {
	if len(applications) == 0 {
		return nil
	}
	a := Audience(slices.Compact(slices.Sorted(slices.Values(applications))))
	return &a
}

// Names returns the applications' names, or EveryApplication.
func (a *Audience) Names() []string {
	if a == nil {
		return nil
	}
	return *a
}

// Has reports whether the audience includes an application.
func (a *Audience) Has(application string) bool {
	return slices.Contains(a.Names(), application) || slices.Contains(a.Names(), EveryApplication)
}
