package searchable

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/search"
)

func TestOnlyOwnIDsInANameAreOpaque(t *testing.T) {
	const id = "019a7b2c-1111-7abc-8def-55aa66bb77cc"
	for name, want := range map[string]search.Kind{
		"019a7b2c-2222-7abc-8def-55aa66bb77cc.xml": search.Verbatim,
		id + ".xml":                             search.Text,
		"bank-20260329-140500-abcdefghijkl.csv": search.Text,
	} {
		var fields Fields
		fields.Identity(id, name, "key")
		if !slices.Contains(fields, search.Field{Name: "name", Value: name, Kind: want}) {
			t.Errorf("%s: got %v, want the kind %v", name, fields, want)
		}
	}
}

func TestAddressIsSearchedWithoutItsPort(t *testing.T) {
	var fields Fields
	fields.Address("smtp://mail.example:4711 to buyer@example.com")
	if want := "smtp://mail.example to buyer@example.com"; fields[0].Value != want {
		t.Errorf("got %q, want %q", fields[0].Value, want)
	}
}
