package expect

import "testing"

func TestCaseIsIgnoredOnlyOnRequest(t *testing.T) {
	r := &Rule{spec: Spec{Name: "mt940*.STA"}}
	if r.Counts("MT940_01.sta") || !r.CountsIgnoringCase("bank/MT940_01.sta") || r.CountsIgnoringCase("MT942_01.sta") {
		t.Error("want a match only for the same letters, and only if case is ignored")
	}
}
