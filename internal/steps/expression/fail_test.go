package expression

import "testing"

func TestDeliberateFailureReportsOnlyItsReason(t *testing.T) {
	p, err := Compile[string](NewLanguage(), `context["fail: not imported"]`)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := p.Eval(map[string]any{"context": map[string]string{}}); err == nil || err.Error() != "not imported" {
		t.Errorf("got %v", err)
	}
}
