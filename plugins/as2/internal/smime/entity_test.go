package smime

import (
	"strings"
	"testing"
)

func TestTextAfterBase64IsRefused(t *testing.T) {
	var s Scratch
	defer s.Close()
	for data, text := range map[string]string{"SVNB\r\n\r\n": "Confidential", strings.Repeat("SVNB", 19) + "\r\n": "Virus checked"} {
		if got, err := s.decodeBase64(Text(data + text + "\r\n")); err == nil {
			t.Errorf("%q: got %d bytes, want an error", text, got.Size())
		}
	}
}
