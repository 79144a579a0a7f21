package apitypes

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
)

func TestSearchCoversErrorsAndTextStaysLiteral(t *testing.T) {
	mask.Secret("${secret:folder}", "swordfish-42")
	m := &Message{
		Name: "ACME_1002.csv", Key: "/swordfish-42/ACME_1002.csv", Reason: "no route",
		Attempts: []Attempt{{Error: "GET https://erp/?token=hunter2: refused"}},
		History:  []Step{{Kind: StepSuspended, Text: `quota exceeded: "{\"customer\":\"M\\u00fcller\"}"`}},
	}
	for filter, want := range map[MessageFilter]bool{
		{Search: "acme*1002*"}:               true,
		{Search: "acme route refused quota"}: true,
		{Search: "acme timeout"}:             false,
		{Search: "customer: Müller"}:         true,
		{Search: "hunt"}:                     false,
		{Search: "sword*"}:                   false,
		{Text: "acme_1002"}:                  true,
		{Text: "acme*"}:                      false,
		{Text: "acme 1002"}:                  false,
		{Text: "route"}:                      false,
		{Text: "sword"}:                      false,
		{Text: "folder"}:                     false,
	} {
		matcher, err := filter.Matcher()
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := matcher.Matches(m); got != want {
			t.Errorf("search %q, text %q: got %t, want %t", filter.Search, filter.Text, got, want)
		}
	}
	if _, err := (MessageFilter{Search: ` "" `}).Matcher(); err == nil {
		t.Error("a search without words was accepted, and would select every message")
	}
}

func TestWhereSeesOnlyMaskedValues(t *testing.T) {
	mask.Secret("${secret:folder}", "swordfish-42")
	const text = "https://erp/swordfish-42/a.csv?token=hunter2"
	m := &Message{Key: text, Name: text, Reason: text}
	for _, field := range []string{"key", "name", "reason"} {
		for guess, want := range map[string]bool{"sword": false, "hunt": false, "a.csv": true} {
			matcher, err := MessageFilter{Where: field + ".contains('" + guess + "')"}.Matcher()
			if err != nil {
				t.Fatal(err)
			}
			if got, _ := matcher.Matches(m); got != want {
				t.Errorf("%s: got %t, want %t", matcher.Filter.Where, got, want)
			}
		}
	}
}
