package adapter

import (
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// selection lists the context properties to send as headers, by name or by a prefix followed by
// *. A nil selection matches all.
type selection []string

// selected returns the port's selection.
func (p *sendProperties) selected() selection {
	if p.Headers == nil {
		return nil
	}
	return append(selection{}, *p.Headers...)
}

// includes reports whether the property is sent as a header.
func (s selection) includes(name string) bool {
	return s == nil || slices.ContainsFunc(s, func(one string) bool {
		start, open := strings.CutSuffix(one, "*")
		return name == one || open && strings.HasPrefix(name, start)
	})
}

// check returns an error for a malformed entry.
func (s selection) check() error {
	for _, one := range s {
		if one == "" || strings.Contains(strings.TrimSuffix(one, "*"), "*") {
			return sdk.PropertyErrorf("headers", "%q is invalid: use a context property name such as mail.subject, or a prefix followed by *, such as ftp.*", one)
		}
	}
	return nil
}
