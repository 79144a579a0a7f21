package bom

import "testing"

func TestStrip(t *testing.T) {
	for input, want := range map[string]string{
		"\ufeffkey\xff": "key\xff", "\xff\xfek\x00\xfc\x00": "kü", "\xfe\xff\x00k": "k", "k\x00e\x00": "k\x00e\x00", "": "",
	} {
		if got := Strip([]byte(input)); string(got) != want {
			t.Errorf("%q: got %q, want %q", input, got, want)
		}
	}
}
