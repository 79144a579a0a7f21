package mail

import (
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"

	mt "github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk"
)

var (
	coverPDF   = mt.Entity("application/pdf; name=cover.pdf", "COVER")
	invoicePDF = mt.Entity("application/pdf; name=invoice.pdf", "INVOICE")
	mailText   = mt.Entity("text/plain", "hello")
	winmailDat = mt.TNEF(mt.TNEFFile("März.pdf", "INVOICE"), mt.TNEFFile("logo.png", "PNG"))
	onlyPDF    = PartOptions{Split: SplitAttachments, PartNames: []string{"*.pdf"}, Unmatched: UnmatchedSuspend}
)

const uuencodedPDF = "begin 644 a.pdf\r\n%:&5L;&\\\r\n`\r\nend\r\n"

func forwarded(entities ...string) string {
	return mt.Entity("message/rfc822", mt.Multipart("mixed", entities...))
}

func winmail(data string) string {
	return mt.Base64Entity("application/ms-tnef; name=winmail.dat", data)
}

func smime(data string) string {
	return mt.Base64Entity("application/pkcs7-mime; name=smime.p7m", data)
}

func rawBox(mail string) *box {
	b := newBox()
	b.mails["u1"] = mail
	return b
}

// outcome describes each item as key:name=content, or as key:suspended.
func outcome(t *testing.T, s sdk.PolledSource) string {
	t.Helper()
	var all []string
	for _, item := range list(t, s) {
		c, err := s.Open(t.Context(), item)
		if sdk.IsPermanent(err) {
			all = append(all, item.Key+":suspended")
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		c.Close()
		content, _ := take(t, s, item)
		all = append(all, fmt.Sprintf("%s:%s=%.8s", item.Key, item.Context["mail.attachment"], content))
	}
	return strings.Join(all, " ")
}

func TestFilesInsideSkippedContainersAreDelivered(t *testing.T) {
	for name, c := range map[string]struct{ entity, want string }{
		"forwarded":         {forwarded(mailText, invoicePDF), "u1/2.2:invoice.pdf=INVOICE"},
		"same name":         {forwarded(coverPDF), "u1/2.1:cover-2.pdf=COVER"},
		"eml file":          {mt.Base64Entity("application/octet-stream; name=a.EML", invoicePDF), "u1/2.1:invoice.pdf=INVOICE"},
		"winmail.dat":       {winmail(winmailDat + "\r\n"), "u1/2.1:März.pdf=INVOICE"},
		"embedded message":  {winmail(mt.TNEF(mt.TNEFMessage(winmailDat))), "u1/2.1.1:März.pdf=INVOICE"},
		"signed":            {smime(mt.Signed(mt.Multipart("mixed", mailText, invoicePDF))), "u1/2.2:invoice.pdf=INVOICE"},
		"signed file":       {mt.Base64Entity("application/octet-stream; name=a.pdf.p7m", mt.Signed("PDF")), "u1/2.1:a.pdf=PDF"},
		"uuencoded":         {mt.Entity("text/plain", "hi\r\n"+uuencodedPDF+"and\r\n"+uuencodedPDF), "u1/2.1:a.pdf=hello u1/2.2:a-2.pdf=hello"},
		"all in each other": {forwarded(smime(mt.Signed(winmail(winmailDat)))), "u1/2.1.1.1:März.pdf=INVOICE"},
		"ordinary sentence": {mt.Entity("text/plain", "begin 2026 with us\r\nand save\r\nend\r\n"), ""},
		"bounce":            {mt.Multipart("report", mailText, forwarded(invoicePDF)), ""},
		"two forks": {
			mt.Multipart("appledouble", mt.Entity("application/applefile; name=a.pdf", "FORK"), mt.Entity("application/pdf", "PDF")), "u1/3:a.pdf=PDF",
		},
	} {
		s := newSplitSource(t, rawBox(mt.Multipart("mixed", coverPDF, c.entity)), onlyPDF)
		if got, want := outcome(t, s), strings.TrimSpace("u1/1:cover.pdf=COVER "+c.want); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestContainerThatCannotBeUnpackedKeepsTheEmail(t *testing.T) {
	deep := invoicePDF
	for range nestingMax + 1 {
		deep = forwarded(deep)
	}
	many := forwarded(slices.Repeat([]string{mailText}, innerPartsMax/2+1)...)
	for reason, entity := range map[string]string{
		"encrypted or compressed": smime(strings.Replace(mt.Signed("x"), "\x07\x02", "\x07\x03", 1)),
		"content is encrypted":    mt.Multipart("encrypted", mt.Entity("application/pgp-encrypted", "Version: 1"), mt.Entity("application/octet-stream", "x")),
		"S/MIME content":          smime(mt.Signed(invoicePDF)[:80]),
		"invalid TNEF":            winmail(winmailDat[:len(winmailDat)-9]),
		"wrong checksum":          winmail(strings.Replace(winmailDat, "INVOICE", "INVOICF", 1)),
		"is truncated":            mt.Entity("text/plain", strings.TrimSuffix(uuencodedPDF, "end\r\n")),
		"Outlook .msg":            mt.Entity("application/octet-stream; name=a.msg", "x"),
		"not an email":            mt.Entity("message/rfc822", "RnJvbTogYQ=="),
		"nested more than":        deep,
		"more than 1000 parts":    forwarded(many, many),
	} {
		t.Run(reason, func(t *testing.T) {
			b := rawBox(mt.Multipart("mixed", coverPDF, entity))
			s := newSplitSource(t, b, onlyPDF)
			items := list(t, s)
			if len(items) != 2 {
				t.Fatalf("items are %s", keys(items))
			}
			_, err := s.Open(t.Context(), items[1])
			mt.Contains(t, err, reason)
			if !sdk.IsPermanent(err) || items[1].Context["mail.from"] != "ann@example.org" || items[1].Context["mail.subject"] != "Invoice" {
				t.Errorf("%v with context %v, want a suspension that shows the sender and subject", err, items[1].Context)
			}
			if err := s.Settle(t.Context(), items[0]); !sdk.IsBusy(err) || len(b.settled) > 0 {
				t.Errorf("settling the other part: %v, and the mailbox settled %v", err, b.settled)
			}
		})
	}
}

// Earlier versions never unpacked. Whatever they delivered must keep its key and content.
func TestUnpackingKeepsTheKeysOfEarlierVersions(t *testing.T) {
	mail := mt.Multipart("mixed", mailText, forwarded(coverPDF, invoicePDF), invoicePDF)
	for _, c := range []struct {
		d    PartOptions
		want string
	}{
		{PartOptions{}, "u1/2:part-2.eml=From: An u1/3:invoice.pdf=INVOICE"},
		{PartOptions{PartNames: []string{"inv*"}}, "u1/2.2:invoice-2.pdf=INVOICE u1/3:invoice.pdf=INVOICE"},
		{PartOptions{PartNames: []string{"cover*"}, Unmatched: UnmatchedDeliver}, "u1:=From: An"},
		{PartOptions{Unpack: UnpackAll}, "u1/2.1:cover.pdf=COVER u1/2.2:invoice-2.pdf=INVOICE u1/3:invoice.pdf=INVOICE"},
	} {
		c.d.Split = SplitAttachments
		if got := outcome(t, newSplitSource(t, rawBox(mail), c.d)); got != c.want {
			t.Errorf("%+v: got %q, want %q", c.d, got, c.want)
		}
	}
}

func TestUnpackAllDeliversContainersThatNothingReplaces(t *testing.T) {
	mail := mt.Multipart("mixed", forwarded(mailText), smime("junk"))
	s := newSplitSource(t, rawBox(mail), PartOptions{Split: SplitAttachments, Unpack: UnpackAll})
	if got, want := outcome(t, s), "u1/1:part-1.eml=From: An u1/2:smime.p7m=junk"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFileWithoutTypeIsNotDroppedByType(t *testing.T) {
	mail := winmail(mt.TNEF(mt.TNEFFile("a.xml", "XML"), mt.TNEFFile("b.png", "PNG"), mt.TNEFFile("c.own", "?")))
	s := newSplitSource(t, rawBox(mail), PartOptions{Split: SplitAttachments, PartTypes: []string{"application/xml"}})
	if got, want := outcome(t, s), "u1/1.1:a.xml=XML u1/1.3:suspended"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDroppedPartsAreReported(t *testing.T) {
	mail := mt.Multipart("mixed", mailText, winmail(winmailDat)) + "footer\r\n"
	s := newSplitSource(t, rawBox(mail), onlyPDF)
	_, c := take(t, s, list(t, s)[0])
	want := []sdk.Dropped{
		{Name: "part 1 text/plain", Reason: "mail text"}, {Name: "part 2 winmail.dat", Reason: "unpacked container"},
		{Name: "part 2.2 logo.png", Reason: "part_names"}, droppedStrayText,
	}
	if !slices.Equal(c.Dropped, want) {
		t.Errorf("split: got %v, want %v", c.Dropped, want)
	}
	c, err := PartOptions{}.Open(io.NopCloser(strings.NewReader(mail)), ContentBody, "1")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if want := []sdk.Dropped{{Name: "part 2 winmail.dat", Reason: "content: body"}, droppedStrayText}; !slices.Equal(c.Dropped, want) {
		t.Errorf("body: got %v, want %v", c.Dropped, want)
	}
}

func TestSubstitutesAreNeverDelivered(t *testing.T) {
	for mail, want := range map[string]string{
		mt.ExchangeNotice("IMAP4"): `Subject: "Order 7", From: "Ann"`,
		"From: Microsoft Exchange Server 2010\r\nSubject: Fehler beim Abruf mit POP3: 2\r\n\r\nx": "error notice",
		"": "empty email", "\r\n": "empty email",
	} {
		s := newSplitSource(t, rawBox(mail), PartOptions{Split: SplitParts})
		var items []sdk.Item
		for range maxInspections {
			items = list(t, s)
		}
		_, err := s.Open(t.Context(), items[0])
		mt.Contains(t, err, want)
	}
	for _, mail := range []string{"Received: by x\r\n" + mt.ExchangeNotice("POP3"), mt.Entity("message/rfc822", mt.ExchangeNotice("POP3"))} {
		if _, err := RejectSubstitute(io.NopCloser(strings.NewReader(mail)), -1); err != nil {
			t.Errorf("an email about a notice: %v", err)
		}
	}
}

func TestSkippedAttachmentKeepsAnEmailThatWouldBeDeleted(t *testing.T) {
	const cover = "u1/1:cover.pdf=COVER"
	credit := mt.Entity("application/vnd.ms-excel; name=credit.xls", "CREDIT")
	logo := mt.Entity("image/png\r\nContent-ID: <logo>", "PNG")
	for name, c := range map[string]struct {
		entity string
		change func(*PartOptions)
		want   string
	}{
		"attachment":     {credit, nil, cover + " u1/2:suspended"},
		"forwarded":      {forwarded(mailText, credit), nil, cover + " u1/2.2:suspended"},
		"too large":      {invoicePDF, func(d *PartOptions) { d.PartMaxSize = 5 }, cover + " u1/2:suspended"},
		"too small":      {mt.Entity("text/csv; name=a.csv", "1"), func(d *PartOptions) { d.PartMinSize = 5 }, cover + " u1/2:suspended"},
		"another name":   {credit, func(d *PartOptions) { d.DiscardParts = []string{"*.vcf"} }, cover + " u1/2:suspended"},
		"given up":       {credit, func(d *PartOptions) { d.DiscardParts = []string{"*.XLS"} }, cover},
		"unnamed":        {logo, func(d *PartOptions) { d.DiscardParts = []string{"*"} }, cover},
		"email stays":    {credit, func(d *PartOptions) { d.Deletes = false }, cover},
		"text":           {mailText, func(d *PartOptions) { d.Split = SplitParts }, cover},
		"inline logo":    {mt.Multipart("related", mt.Entity("text/html", `<img src="cid:logo">`), logo), nil, cover},
		"small logo":     {logo, func(d *PartOptions) { d.PartMinSize = 5 }, cover},
		"nothing wanted": {credit, func(d *PartOptions) { d.PartNames, d.Unmatched = []string{"*.xml"}, UnmatchedLeave }, ""},
	} {
		options := onlyPDF
		options.Deletes = true
		if c.change != nil {
			c.change(&options)
		}
		s := options.Source(rawBox(mt.Multipart("mixed", coverPDF, c.entity)), nil, sdk.Env{Log: slog.New(slog.DiscardHandler)})
		if got := outcome(t, s); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		s.Close()
	}
}

func TestBodyAloneDoesNotDestroyAnAttachment(t *testing.T) {
	for _, c := range []struct {
		options   PartOptions
		other     string
		suspended bool
	}{
		{PartOptions{Deletes: true}, invoicePDF, true},
		{PartOptions{Deletes: true, DiscardParts: []string{"*"}}, invoicePDF, false},
		{PartOptions{Deletes: true}, mt.Entity("text/html", "hello"), false},
		{PartOptions{}, invoicePDF, false},
	} {
		content, err := c.options.Open(io.NopCloser(strings.NewReader(mt.Multipart("mixed", mailText, c.other))), ContentBody, "1")
		if sdk.IsPermanent(err) != c.suspended {
			t.Errorf("%+v: %v", c, err)
		}
		if err == nil {
			content.Close()
		}
	}
}
