package main

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestMessageListShowsSenderAndSubjectOnlyIfKnown(t *testing.T) {
	for context, want := range map[string]bool{"mail": true, "custom": false} {
		m := api.Message{ID: "1", Context: map[string]string{context + ".from": "ann@example.org", context + ".subject": "Order 7"}}
		m.Summarize()
		p := &page{}
		renderMessages(p, []api.Message{m})
		for _, text := range []string{"FROM", "SUBJECT", "ann@example.org", "Order 7"} {
			if strings.Contains(p.String(), text) != want {
				t.Errorf("%s: want %q shown: %v, got:\n%s", context, text, want, p.String())
			}
		}
	}
}

func TestMessageListLabelsCopiesAndReplacements(t *testing.T) {
	p := &page{}
	renderMessages(p, []api.Message{{ID: "1"}, {ID: "2", ResendOf: "1"}, {ID: "3", ResendOf: "1", Replaces: "2"}})
	for _, label := range []string{"(resent copy)", "(replacement)"} {
		if strings.Count(p.String(), label) != 1 {
			t.Errorf("want %q once, got:\n%s", label, p.String())
		}
	}
}
