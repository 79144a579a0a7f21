package mask

import (
	"io"
	"strings"
	"testing"
)

func maskContent(t *testing.T, s Sources, text string) string {
	t.Helper()
	c := NewContent(s)
	masked, err := io.ReadAll(c.Reader(strings.NewReader(text)))
	if err != nil {
		t.Fatal(err)
	}
	if changes, err := c.Changes(strings.NewReader(text)); err != nil || changes != (string(masked) != text) {
		t.Errorf("Changes returned %t, %v for %.80q", changes, err, text)
	}
	return string(masked)
}

func TestContentIsMaskedOnlyForItsOwnSources(t *testing.T) {
	Secret("${secret:content-own}", "own&key/4711")
	Secret("${secret:content-other}", "other-key-4711")
	Setting("${env:CONTENT_KEY}", "from-the-environment")
	Literal("content-port.password", "a-literal-password")
	sources := Sources{References: []string{"${secret:content-own}", "${env:CONTENT_KEY}"}, Endpoint: "content-port", Values: []string{"senders-token"}}
	for text, want := range map[string]string{
		"<K><![CDATA[own&key/4711]]></K>":  "<K><![CDATA[${secret:content-own}]]></K>",
		"<K>own&amp;key/4711</K>":          "<K>${secret:content-own}</K>",
		`"own\u0026key\/4711"`:             `"${secret:content-own}"`,
		"from-the-environment":             "${env:CONTENT_KEY}",
		"a-literal-password senders-token": "*** ***",
		"other-key-4711 \xff\x00":          "other-key-4711 \xff\x00",
		`{"access_token":"abc"}`:           `{"access_token":"abc"}`,
		"":                                 "",
	} {
		if got := maskContent(t, sources, text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestCredentialAcrossWindowsIsMasked(t *testing.T) {
	const text = `,"access_token":"issued-just-now",senders-token,`
	for shift := 0; shift <= 2*len(text); shift += 3 {
		padding := strings.Repeat(".", contentWindow-shift)
		got := maskContent(t, Sources{Values: []string{"senders-token"}, ByName: true}, padding+text+padding)
		if want := `,"access_token":"***",***,`; got != padding+want+padding {
			t.Fatalf("%d bytes before the boundary: got %q, want %q", shift, strings.Trim(got, "."), want)
		}
	}
}
