package delivery

import (
	"strings"
	"testing"
)

func TestKeptContextIsBounded(t *testing.T) {
	got := boundedContext(map[string]string{"a": strings.Repeat("ü", 1000), "b": "x", "c": strings.Repeat("y", 5000)})
	if len(got["a"]) > maxSuspendedValue+3 || got["b"] != "x" || !strings.HasSuffix(got["c"], "...") {
		t.Errorf("got %v", got)
	}
	many := map[string]string{}
	for i := range 100 {
		many[strings.Repeat("k", i+1)] = strings.Repeat("v", 100)
	}
	if got := boundedContext(many); len(got) > maxSuspendedContext/100 {
		t.Errorf("%d properties are kept", len(got))
	}
	mail := map[string]string{"mail.subject": "Order 7"}
	for name, value := range many {
		mail["mail.header."+name] = value
	}
	if got := boundedContext(mail); got["mail.subject"] != "Order 7" {
		t.Errorf("header fields displaced the subject: %v", got)
	}
}
