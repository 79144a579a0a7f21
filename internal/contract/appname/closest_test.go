package appname

import (
	"slices"
	"testing"
)

func TestClosest(t *testing.T) {
	known := []string{"orders.erp", "hr.erp", "hr.erp2", "bank"}
	for name, want := range map[string][]string{"erp": {"hr.erp", "orders.erp"}, "Bnak": {"bank"}, "order.erp": {"orders.erp"}, "archive": nil} {
		if got := Closest(name, known); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}
