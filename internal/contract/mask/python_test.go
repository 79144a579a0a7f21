package mask

import (
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
)

func TestPythonSpellings(t *testing.T) {
	const password = `p@ö/ "a\'😀`
	var r registry
	r.add(entry{credential.Mask, password, true})
	for function, text := range map[string]string{
		"repr":          `p@ö/ "a\\\'😀`,
		"repr of bytes": `p@\xc3\xb6/ "a\\\'\xf0\x9f\x98\x80`,
		"json.dumps":    `p@\u00f6/ \"a\\'\ud83d\ude00`,
		"quote":         `p%40%C3%B6/%20%22a%5C%27%F0%9F%98%80`,
	} {
		if got, echoed := r.replace(text, false), credential.Hide(text, password); got != credential.Mask || echoed != credential.Mask {
			t.Errorf("%s: got %s and %s", function, got, echoed)
		}
	}
}

func TestPythonLiterals(t *testing.T) {
	for text, want := range map[string]string{
		`{b'password': b'one two'}`:                   `{b'password': b'***'}`,
		`Login(password=b'one two')`:                  `Login(password=b'***')`,
		`[('X-Api-Key', 'one'), (b'cookie', b'two')]`: `[('X-Api-Key', '***'), (b'cookie', b'***')]`,
		`kind IN ('token', 'coin')`:                   `kind IN ('token', 'coin')`,
	} {
		if got := Text(text); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
