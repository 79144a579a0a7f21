package mail

import (
	"strings"
	"testing"
)

func TestSplitDropsOnlyProvenPartsAndRecordsThem(t *testing.T) {
	const (
		pdf       = "application/pdf; name=a.pdf\n\nPDF"
		signature = "application/pkcs7-signature; name=a.p7s\n\nSIG"
		html      = "text/html\n\n<img src=\"cid:logo%40x\">"
		logo      = "image/png; name=logo.png\nContent-ID: <logo@x>"
	)
	for _, c := range []struct {
		name, multipart string
		parts, names    []string
		keys, dropped   string
	}{
		{"detached signatures", "mixed", []string{pdf, signature, "application/pgp-signature; name=b.asc\n\nSIG"}, nil, "u1/1 u1/2 u1/3", ""},
		{"signed mail", "signed", []string{pdf, signature}, nil, "u1/1", "2 a.p7s (3 bytes): mail signature"},
		{"signed signature file", "signed", []string{signature, signature}, nil, "u1/1", "2 a.p7s (3 bytes): mail signature"},
		{
			"images", "related", []string{html, logo + "\n\nPNG", "image/png; name=scan.png\nContent-ID: <logo>\n\nPNG"}, nil,
			"u1/3", "1 text/html (24 bytes): mail text; 2 logo.png (3 bytes): inline image",
		},
		{"attached image", "related", []string{html, logo + "\nContent-Disposition: attachment\n\nPNG"}, nil, "u1/2", "1 text/html (24 bytes): mail text"},
		{"data without a name", "mixed", []string{"text/csv\n\n1,2", pdf}, nil, "u1/1 u1/2", ""},
		{
			"PDFs with any name", "mixed", []string{"application/pdf; name=Invoice\n\nPDF", "application/pdf; name=No.4711\n\nPDF", "application/pdf\n\nPDF"},
			[]string{"*.pdf"}, "u1/1 u1/2 u1/3", "",
		},
		{
			"PDFs with other types", "mixed",
			[]string{
				"application/x-pdf; name=a\n\nPDF", "application/octet-stream; name=No.4711\nContent-Transfer-Encoding: base64\n\nJVBERi0xLjQ=",
				"application/download; name=c\n\n%PDF-1.4", "application/octet-stream; name=d\n\nMZ", "application/postscript; name=e.ai\n\n%PDF-1.4",
			},
			[]string{"*.pdf"}, "u1/1 u1/2 u1/3", "4 d (2 bytes): part_names; 5 e.ai (8 bytes): part_names",
		},
		{
			"other types only without an extension", "mixed", []string{"text/xml; name=order\n\n<a/>", "text/xml; name=a.xsd\n\n<a/>"},
			[]string{"*.xml"}, "u1/1", "2 a.xsd (4 bytes): part_names",
		},
		{"filter", "mixed", []string{pdf, signature}, []string{"*.pdf"}, "u1/1", "2 a.p7s (3 bytes): part_names"},
	} {
		t.Run(c.name, func(t *testing.T) {
			const begin = "\n--b\nContent-Type: "
			text := "Content-Type: multipart/" + c.multipart + "; boundary=b\n" + begin + strings.Join(c.parts, begin) + "\n--b--\n"
			s := newSplitSource(t, newBox(text), PartOptions{Split: SplitAttachments, PartNames: c.names})
			items := list(t, s)
			if got := keys(items); got != c.keys {
				t.Fatalf("items are %q, want %q", got, c.keys)
			}
			content, err := s.Open(t.Context(), items[0])
			if err != nil {
				t.Fatal(err)
			}
			if got := content.Context["mail.dropped_parts"]; got != c.dropped {
				t.Errorf("mail.dropped_parts is %q, want %q", got, c.dropped)
			}
			if err := content.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}
