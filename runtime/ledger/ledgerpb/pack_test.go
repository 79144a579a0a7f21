package ledgerpb

import (
	"bytes"
	"strings"
	"testing"
)

func FuzzPack(f *testing.F) {
	f.Add([]byte("ftp.name ftp.size"), []byte("ftp.name order-1.edi ftp.size 12"))
	f.Add([]byte{}, bytes.Repeat([]byte("a"), 100))
	f.Add([]byte("abc"), []byte("abc"))
	f.Add([]byte("abcd"), []byte("abcdabcdabcd"))
	f.Fuzz(func(t *testing.T, preset, text []byte) {
		packed := pack(nil, preset, text)
		got, err := unpack([]byte("before"), preset, packed)
		if got, found := bytes.CutPrefix(got, []byte("before")); err != nil || !found || !bytes.Equal(got, text) {
			t.Errorf("unpacked as %q, %v, want %q", got, err, text)
		}
		// Arbitrary input must yield an error or a result, in bounded memory.
		if text, err := unpack(nil, preset, text); err == nil && len(text) > 2*maxUnpacked {
			t.Errorf("%d bytes", len(text))
		}
	})
}

func TestPackCompressesRepeatedText(t *testing.T) {
	text := []byte(strings.Repeat("550 no room on the disk; ", 10))
	if n := len(pack(nil, []byte("gave up: 550 no room on the disk"), text)); n > 12 {
		t.Errorf("%d bytes, packed in %d", len(text), n)
	}
}
