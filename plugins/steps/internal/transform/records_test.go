package transform

import (
	"strings"
	"testing"
)

func TestBase64Output(t *testing.T) {
	s := mustOpen(t, ".[]", "output: base64")
	if got, err := run(t, s, `["\n  JVBE\r\n  Rv8AgA==\n"]`); got != "%PDF\xff\x00\x80" {
		t.Errorf("got %q, %v", got, err)
	}
	for content, want := range map[string]string{`["QQ==", "Qg=="]`: "more than one", `[{}]`: "needs a string", `["%PDF"]`: "illegal base64"} {
		if _, err := run(t, s, content); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", content, err, want)
		}
	}
}
