package smime

import (
	"strings"
	"testing"
)

func TestTextAfterBase64IsRefused(t *testing.T) {
	var s Scratch
	defer s.Close()
	if _, err := s.decodeBase64(Text("SVNB\r\n\r\nConfidential\r\n")); err == nil || !strings.Contains(err.Error(), "Confidential") {
		t.Errorf("got %v, want an error that quotes the text", err)
	}
}
