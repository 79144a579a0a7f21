package search

import "testing"

func TestExactMatchesOnlyWholeValues(t *testing.T) {
	for _, c := range []struct {
		search, value string
		want          bool
	}{
		{"customer-42", "Customer-42", true},
		{"customer-42", "customer-420", false},
		{"42", "customer-42", false},
		{"customer-42*", "customer-420", true},
		{"customer-4?", "customer-420", false},
		{"Jane Doe", "jane doe", true},
		{`"Jane Doe"`, "Jane Doe", true},
		{"Jane Doe", "Jane Doerr", false},
		{"jane@example.com", "<jane@example.com>", true},
		{"a.c", "abc", false},
	} {
		fields := []Field{{Name: "other", Value: "unrelated"}, {Name: "custom.customer", Value: c.value}}
		found, got := ParseExact(c.search).Find(fields)
		if got != c.want || got && found[0].Value != c.value {
			t.Errorf("%s in %s: got %v with %v, want %v", c.search, c.value, got, found, c.want)
		}
		if got && !Parse(c.search).Matches(fields) {
			t.Errorf("%s in %s: the index would not find it", c.search, c.value)
		}
	}
}
