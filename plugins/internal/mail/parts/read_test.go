package parts

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
)

func crlf(s string) string { return strings.ReplaceAll(s, "\n", "\r\n") }

// part is an expected part: its name, media type and content.
type part struct{ name, mediaType, content string }

func read(t testing.TB, mail string) (*Mail, []part) {
	t.Helper()
	m, err := Read(strings.NewReader(mail), int64(len(mail)))
	if err != nil {
		t.Fatalf("read: %v", err)
	}
	all := make([]part, len(m.Parts))
	for i, p := range m.Parts {
		content, err := io.ReadAll(m.Open(i))
		if err != nil || int64(len(content)) != p.Size {
			t.Errorf("part %d has %d bytes, want %d: %v", i+1, len(content), p.Size, err)
		}
		all[i] = part{p.Name, p.MediaType, string(content)}
	}
	return m, all
}

func mixed(parts string) string {
	return "Subject: s\nMIME-Version: 1.0\nContent-Type: multipart/mixed; boundary=\"XX\"\n\n" + parts
}

const (
	hello = "--XX\nContent-Type: text/plain\n\nhello\n"
	order = "--XX\nContent-Type: text/xml; name=order.xml\n\n<order/>\n"
)

var (
	textPart  = part{"", "text/plain", "hello"}
	orderPart = part{"order.xml", "text/xml", "<order/>"}
)

// Common emails that are not valid MIME, and the parts that mail clients show for them.
func TestMalformedEmails(t *testing.T) {
	for _, c := range []struct {
		name, mail string
		want       []part
	}{
		{"proper", mixed(hello + order + "--XX--\n"), []part{textPart, orderPart}},
		{"no closing boundary", mixed(hello + order), []part{textPart, {"order.xml", "text/xml", "<order/>\r\n"}}},
		{"closed too early", mixed(hello + "--XX--\n" + order + "--XX--\n"), []part{textPart, orderPart}},
		{"blanks after the boundary", mixed("--XX  \nContent-Type: text/plain\n\nhello\n" + order + "--XX--\t\n"), []part{textPart, orderPart}},
		{"a longer boundary begins with it", mixed("--XX\nContent-Type: multipart/alternative; boundary=XXX\n\n--XXX\n\nhello\n--XXX--\n" + order + "--XX--"), []part{textPart, orderPart}},
		{"inner one ended by the outer boundary", mixed("--XX\nContent-Type: multipart/alternative; boundary=in\n\n--in\n\nhello\n" + order + "--XX--"), []part{textPart, orderPart}},
		{"a declared multipart that is text", mixed("--XX\nContent-Type: multipart/alternative; boundary=in\n\nhello\n" + order + "--XX--"), []part{{"", "text/plain", "hello\r\n"}, orderPart}},
		{"boundary with = and no quotes", "Content-Type: multipart/mixed; boundary=--=_Part_1\n\n----=_Part_1\n\nhello\n----=_Part_1--\n", []part{textPart}},
		{"comment after the boundary", "Content-Type: multipart/mixed (all); boundary=b (by hand)\n\n--b\n\nhello\n--b--\n", []part{textPart}},
		{"undeclared boundary", "Content-Type: multipart/mixed\n\n--b\nContent-Type: text/plain\n\nhello\n--b--\n", []part{textPart}},
		{"digest", "Content-Type: multipart/digest; boundary=b\n\n--b\n\nSubject: inner\n\nhi\n--b--\n", []part{{"", "message/rfc822", "Subject: inner\r\n\r\nhi"}}},
		{"part without a header", mixed("--XX\nhello\n--XX--"), []part{textPart}},
		{"part without an empty line", mixed("--XX\nContent-Type: text/plain\nhello\n--XX--"), []part{textPart}},
		{"no header at all", "hello", []part{textPart}},
		{"only a header", "Subject: s\n", []part{{"", "text/plain", ""}}},
		{"pre-MIME type", "Content-Type: text\n\nhello", []part{textPart}},
		{"empty part", mixed("--XX\n\n--XX--"), []part{{"", "text/plain", ""}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, got := read(t, crlf(c.mail))
			if fmt.Sprint(got) != fmt.Sprint(c.want) {
				t.Errorf("got  %q\nwant %q", got, c.want)
			}
		})
	}
}

// Regression: the first lines of a purchase order were mistaken for header fields and lost.
func TestMissingSeparatorLosesNoContent(t *testing.T) {
	head := "From: a@example.org\nSubject: s\nContent-Type: text/plain\n"
	for name, content := range map[string]string{
		"EDIFACT":                 "UNB+UNOA:1+KONTOR+WERFT'\nUNH+1+ORDERS'\n\nLIN+1'\n",
		"words":                   "hello without empty line\nmore\n",
		"a form":                  "Order: 4711\nPieces: 20\nplease confirm\n",
		"a form alone":            "Order: 4711\nPieces: 20\n",
		"a quoted mail":           "see below\nFrom: b@example.org\nSubject: t\n\nhello\n",
		"one line without an end": "hello",
	} {
		t.Run(name, func(t *testing.T) {
			m, got := read(t, crlf(head+content))
			if len(got) != 1 || got[0].content != crlf(content) {
				t.Errorf("got %q, want %q", got, crlf(content))
			}
			if m.Header.Get("Subject") != "s" || len(m.Remarks) == 0 {
				t.Errorf("header %v, remarks %q", m.Header, m.Remarks)
			}
		})
	}
	_, got := read(t, crlf("Content-Type: multipart/mixed; boundary=XX\n"+hello+order+"--XX--\n"))
	if fmt.Sprint(got) != fmt.Sprint([]part{textPart, orderPart}) {
		t.Errorf("multipart without the empty line: %q", got)
	}
}

func TestMalformedHeaderLinesAreSkipped(t *testing.T) {
	for _, mail := range []string{
		"From ada@example.org Thu Dec 17 10:00:00 2026\nSubject: s\nContent-Type: text/plain\n\nhello",
		"Received: from x\nby y, folded without a blank\nSubject: s\nContent-Type: text/plain\n\nhello",
	} {
		m, got := read(t, crlf(mail))
		if fmt.Sprint(got) != fmt.Sprint([]part{textPart}) || m.Header.Get("Subject") != "s" {
			t.Errorf("got %q, header %v", got, m.Header)
		}
	}
}

func TestFileNameEncodings(t *testing.T) {
	for written, want := range map[string]string{
		`filename="invoice 4711.pdf"`:                                          "invoice 4711.pdf",
		`filename=invoice 4711.pdf`:                                            "invoice 4711.pdf",
		`filename=invoice (2).pdf; size=3`:                                     "invoice (2).pdf",
		`filename="the "big" one.pdf"; size=3`:                                 `the "big" one.pdf`,
		`filename="a \"b\".pdf"`:                                               `a "b".pdf`,
		`filename="C:\new\a.pdf"`:                                              `C:\new\a.pdf`,
		`filename="never ended.pdf`:                                            "never ended.pdf",
		`filename*=ISO-8859-1''Rechnung%20M%E4rz.pdf`:                          "Rechnung März.pdf",
		`filename*=utf-8'de'M%C3%A4rz.pdf; filename="Marz.pdf"`:                "März.pdf",
		"filename*0*=iso-8859-1''Rechnung%20M%E4rz;\n filename*1*=%202026.pdf": "Rechnung März 2026.pdf",
		`filename*1="b.pdf"; filename*0="a"`:                                   "ab.pdf",
		`filename*0*=utf-8''M%C3; filename*1*=%A4rz; filename*2=".pdf"`:        "März.pdf",
		`filename==?utf-8?Q?M=C3=A4rz.pdf?=`:                                   "März.pdf",
		`filename="=?iso-8859-1?B?TeRyei5wZGY=?="`:                             "März.pdf",
		"filename=\"=?utf-8?Q?M=C3?=\n =?utf-8?Q?=A4rz.pdf?=\"":                "März.pdf",
		"filename=\"M\xe4rz.pdf\"":                                             "M%E4rz.pdf",
		`filename*=iso-8859-1''5%80.pdf`:                                       "5€.pdf",
		"filename=\"M\xc3\xa4rz.pdf\"":                                         "März.pdf",
		`filename="=?utf-8?Q?a;b.pdf?="`:                                       "a;b.pdf",
		`filename==?utf-8?Q?a;b.pdf?=`:                                         "a;b.pdf",
		`filename="50%.txt"`:                                                   "50%.txt",
		`FILENAME = "a.pdf"`:                                                   "a.pdf",
		`filename=""; x=y`:                                                     "from-type.pdf",
	} {
		t.Run(written, func(t *testing.T) {
			mail := "Content-Type: application/pdf; name=from-type.pdf\nContent-Disposition: attachment; " + written + "\n\nPDF"
			m, got := read(t, crlf(mail))
			if got[0].name != want || !m.Parts[0].Attached {
				t.Errorf("name is %q, want %q", got[0].name, want)
			}
		})
	}
}

func TestTransferEncodings(t *testing.T) {
	long := strings.Repeat("x=3D1;", 3000)
	full := strings.Repeat("QUJD", 19)
	for _, c := range []struct{ name, encoding, content, want string }{
		{"upper case", "BASE64", "PGE+\n", "<a>"},
		{"with a comment", "base64 (as ever)", "PGE+\n", "<a>"},
		{"with a semicolon", "8bit;", "<a/>", "<a/>"},
		{"footer that is not encoded", "base64", full + "\nQUI=\n_______\nedi mailing list\nedi@example.org\n", strings.Repeat("ABC", 19) + "AB"},
		{"footer after whole lines", "base64", full + "\n\nthe edi mailing list\n", strings.Repeat("ABC", 19)},
		{"footer that begins with a word of digits", "base64", full + "\nQUI=\n\nConfidential\n\nThis mail is for you only.\n", strings.Repeat("ABC", 19) + "AB"},
		{"footer of one word", "base64", full + "\nQUJD\n\nConfidential\n", strings.Repeat("ABC", 20)},
		{"quoted-printable with a footer", "quoted-printable", "a=3d\n====\n\x0c", "a=\r\n===\x0c"},
		{"no padding", "base64", full + "\nQUJDRA\n", strings.Repeat("ABC", 20) + "D"},
		{"no padding, and a footer", "base64", full + "\nQUI\n\nThanks\n", strings.Repeat("ABC", 19) + "AB"},
		{"quoted-printable, long line of escapes", "quoted-printable", strings.Repeat("=C3=A4", 3000), strings.Repeat("ä", 3000)},
		{"quoted-printable, long line of words", "quoted-printable", strings.Repeat("a  b", 3000), strings.Repeat("a  b", 3000)},
		{"only a soft break in the last line", "quoted-printable", "a\n=", "a\r\n"},
		{"one very long line", "base64", strings.Repeat("QUJD", 10_000), strings.Repeat("ABC", 10_000)},
		{"quoted-printable, long line", "quoted-printable", long, strings.Repeat("x=1;", 3000)},
		{"soft break at the end", "quoted-printable", "<a>=\n", "<a>"},
		{"soft break with blanks", "quoted-printable", "a= \t\nb", "ab"},
		{"invalid escapes", "quoted-printable", "a=b =zz =", "a=b =zz "},
		{"blanks at a line's end", "quoted-printable", "a  \nb =20\n", "a\r\nb  \r\n"},
		{"uuencode", "x-uuencode", "text\nbegin 644 a.txt\n%:&5L;&\\\n`\nend\nmore\n", "hello"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, got := read(t, crlf("Content-Transfer-Encoding: "+c.encoding+"\n\n"+c.content))
			if got[0].content != c.want {
				t.Errorf("content is %.200q, want %.200q", got[0].content, c.want)
			}
		})
	}
}

// Read does not guess when a defect could mean that content was lost in transit.
func TestAmbiguousEmailsAreErrors(t *testing.T) {
	nested := "Content-Type: multipart/mixed; boundary=b0\n\n"
	for i := range depthMax + 1 {
		nested += fmt.Sprintf("--b%d\nContent-Type: multipart/mixed; boundary=b%d\n\n", i, i+1)
	}
	line := strings.Repeat("QUJD", 19)
	for name, mail := range map[string]string{
		"no boundary":             "Content-Type: multipart/mixed\n\n--x\n\nbody\n--x--\n",
		"no part":                 mixed("--XX--\n"),
		"endless header":          mixed("--XX\n" + strings.Repeat("X-A: bbbbbbbbbbbbbbbbbbb\n", 20_000) + "\n--XX--\n"),
		"a digit was replaced":    "Content-Transfer-Encoding: base64\n\nAAAA!AAA\n",
		"base64 cut off":          "Content-Transfer-Encoding: base64\n\nAAAAA\n",
		"cut off inside a group":  "Content-Transfer-Encoding: base64\n\n" + line + "\nQUJDQU\n",
		"no padding, no boundary": mixed("--XX\nContent-Transfer-Encoding: base64\n\n" + line + "\nQUI\n"),
		"a word or unpadded data": "Content-Transfer-Encoding: base64\n\n" + line + "\nRegards\n",
		"text in the middle":      "Content-Transfer-Encoding: base64\n\n" + line + "\nQUI=\nsome words here\n" + line + "\n",
		"a word or data":          "Content-Transfer-Encoding: base64\n\n" + line + "\n\nConfidential\n",
		"uuencode without an end": "Content-Transfer-Encoding: x-uuencode\n\nbegin 644 x\n",
		"unknown encoding":        "Content-Transfer-Encoding: x-own\n\nx\n",
		"nested too deep":         nested,
		"too many parts":          mixed(strings.Repeat("--XX\n\n\n", partsMax+1) + "--XX--\n"),
	} {
		t.Run(name, func(t *testing.T) {
			mail = crlf(mail)
			if m, err := Read(strings.NewReader(mail), int64(len(mail))); err == nil {
				t.Errorf("read as %d parts", len(m.Parts))
			}
		})
	}
}

// Regression: content was returned line by line, so writing a 50 MB email took a minute.
func TestContentIsReadInLargeChunks(t *testing.T) {
	for encoding, line := range map[string]string{"base64": strings.Repeat("QUJD", 19), "quoted-printable": strings.Repeat("ab =3D", 12), "8bit": "abc"} {
		mail := "Content-Transfer-Encoding: " + encoding + "\r\n\r\n" + strings.Repeat(line+"\r\n", 20_000)
		m, err := Read(strings.NewReader(mail), int64(len(mail)))
		if err != nil {
			t.Fatal(err)
		}
		r, reads, p := m.Open(0), int64(0), make([]byte, 64<<10)
		for {
			_, err := r.Read(p)
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				t.Fatal(err)
			}
			reads++
		}
		if most := m.Parts[0].Size/(16<<10) + 1; reads > most {
			t.Errorf("%s: %d reads for %d bytes, want %d at most", encoding, reads, m.Parts[0].Size, most)
		}
	}
}

type brokenDisk struct{ err error }

func (b brokenDisk) ReadAt([]byte, int64) (int, error) { return 0, b.err }

func TestDiskErrorsAreWrapped(t *testing.T) {
	broken := errors.New("disk")
	if _, err := Read(brokenDisk{broken}, 10); !errors.Is(err, broken) {
		t.Errorf("got %v", err)
	}
}

// FuzzRead checks that Read terminates, is deterministic, and returns only parts that lie within
// the email.
func FuzzRead(f *testing.F) {
	f.Add(crlf(mixed(hello + order + "--XX--\n")))
	f.Add(crlf("Content-Type: multipart/digest; boundary=b\n\n--b\n\nSubject: inner\n\nhi\n--b--\n"))
	f.Add(crlf("Content-Transfer-Encoding: base64\n\nQUI=\n___\nfooter here\n"))
	f.Add(crlf("Content-Transfer-Encoding: quoted-printable\nContent-Type: text/plain; name*0*=utf-8''%41; name*1==?x?q?=41?=\n\na=\nb=41 \n"))
	f.Add(crlf("Content-Transfer-Encoding: uue\n\nbegin 1 x\n%:&5L;&\\\nend\n"))
	f.Add("From: a\nUNB+UNOA:1'\n--b\nx")
	f.Fuzz(func(t *testing.T, mail string) {
		m, err := Read(strings.NewReader(mail), int64(len(mail)))
		again, err2 := Read(strings.NewReader(mail), int64(len(mail)))
		if (err == nil) != (err2 == nil) {
			t.Fatalf("read twice: %v, %v", err, err2)
		}
		if err != nil {
			return
		}
		if len(m.Parts) == 0 || len(m.Parts) != len(again.Parts) || len(m.Parts) > partsMax {
			t.Fatalf("%d parts, then %d", len(m.Parts), len(again.Parts))
		}
		end := int64(0)
		for i, p := range m.Parts {
			if p.from < end || p.to < p.from || p.to > int64(len(mail)) {
				t.Fatalf("part %d lies from %d to %d, after one that ends at %d", i, p.from, p.to, end)
			}
			end = p.to
			if strings.ContainsAny(p.Name, "\r\n\x00") {
				t.Fatalf("name %q", p.Name)
			}
			if n, err := io.Copy(io.Discard, m.Open(i)); err != nil || n != p.Size {
				t.Fatalf("part %d has %d bytes, then %d: %v", i, p.Size, n, err)
			}
		}
	})
}
