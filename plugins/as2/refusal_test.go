package main

import (
	"io"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/cms"
	"github.com/fairlead-io/fairlead/plugins/as2/internal/smime"
	"github.com/fairlead-io/fairlead/plugins/internal/mimebase64"
)

func TestBadBase64IsNotBlamedOnCertificates(t *testing.T) {
	_, truncated := io.ReadAll(mimebase64.NewReader(strings.NewReader("SVNBK")))
	for err, want := range map[error]bool{truncated: false, cms.ErrDecrypt: true} {
		if got := unreadable(&smime.Unpacked{}, err, nil).Error(); strings.Contains(got, "certificates") != want {
			t.Errorf("got %q, want advice about certificates: %v", got, want)
		}
	}
}
